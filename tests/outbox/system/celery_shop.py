"""A Celery application that knows nothing of Assent."""
import json
from pathlib import Path
from typing import Any

import celery

app = celery.Celery("shop")
app.conf.worker_enable_remote_control = False


def ship(task: Any, folder: str, *, order: str) -> None:
    """Leaves a file that is named after the task's ID."""
    draft = Path(folder, "draft")
    draft.write_text(json.dumps([order, task.request.delivery_info["routing_key"]]))
    draft.rename(Path(folder, task.request.id))


app.task(ship, name="ship", bind=True)
