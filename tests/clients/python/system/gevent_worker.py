"""A gevent worker for test_gevent.py. Arguments: the coordinators and the agents."""
from gevent import monkey

monkey.patch_all()

import sys  # noqa: E402

import assent  # noqa: E402
import gevent  # noqa: E402
import gevent.event  # noqa: E402

PATIENCE = 60
coordinators, agents = sys.argv[1:]
client = assent.Client(coordinators, agents=agents,
                       patience=assent.Patience(begin=PATIENCE, work=PATIENCE, commit=PATIENCE))


def work(tx: assent.Transaction) -> int:
    tx.lock("gevent", wait=PATIENCE)
    gevent.idle()  # The others now wait for this greenlet's lock.
    return len(list(tx.stream("bank_pg", "SELECT 1")))


def join_and_wait_for_callback() -> None:
    called = gevent.event.Event()
    with client.transaction() as tx, client.join(tx.headers()) as joined:
        joined.execute("bank_pg", "SELECT 1")
        joined.on_commit(called.set)
    assert called.wait(PATIENCE)


with client:
    for _ in range(2):  # Over gRPC, and then over a direct connection.
        gevent.joinall([gevent.spawn(join_and_wait_for_callback) for _ in range(12)],
                       raise_error=True)
    while gevent.get_hub().threadpool.apply(sys.stdin.readline):
        # More greenlets than gevent's own pool has threads.
        requests = [gevent.spawn(client.run, work, retry_for=PATIENCE) for _ in range(12)]
        print(sum(request.get() for request in requests), flush=True)
