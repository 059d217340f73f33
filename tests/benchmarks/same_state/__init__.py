"""One state of four real machines, brought about by Gondolier and by the tools that people use instead."""
