"""What a server stores beside the home's database, in `server/server.db`: tokens, secrets, plans, tasks and events.

All of its SQL lives here. Calls block, so the server's event loop makes them in a thread.
"""
