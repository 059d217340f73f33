"""`python -m core` is the command line."""

from gondolier import put_own_modules_first

put_own_modules_first()

from core.support.gc_tuning import tune_garbage_collection  # noqa: E402

tune_garbage_collection()

from core.cli.main import main  # noqa: E402

main(prog_name="gondolier")
