"""The entries that requests and httpx add to a caller's account. The service and the coordinator
are mocks, so that a test can choose each reply and read the account."""
import asyncio
import io
import os
import pickle
import threading
from concurrent.futures import ThreadPoolExecutor
from concurrent.futures import TimeoutError as WaitTimeout
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Dict, Iterator, List, Optional
from unittest import mock
from urllib.parse import parse_qsl, quote, urlsplit

import assent
import requests
import urllib3
from assent.v1 import transaction_service_pb2 as api
from assent_testkit.timeouts import HANG_TIMEOUT
from calls_setup import HTTPX, POSTS, UNHANDLED
from test_outcomes import WithServers

httpx = HTTPX[0]
WROTE = "status=200&flags=effects"
UNDONE = "status=404&flags=undone"


class _Handler(BaseHTTPRequestHandler):
    server: "Mock"

    def do_POST(self) -> None:
        """The query, or else the next of `script`, describes the reply. Without `flags` it has no
        receipt, and without `status` there is none. The call id also serves as the join's id."""
        server, call = self.server, self.headers.get("Assent-Call", "")
        query = urlsplit(self.path).query or server.script.pop(0)
        reply = dict(parse_qsl(query, keep_blank_values=True))
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        server.calls.append(call)
        if "slow" in reply:
            server.arrived.set()
            server.proceed.wait(HANG_TIMEOUT)
        if "status" not in reply:
            return
        self.send_response(int(reply["status"]))
        if "flags" in reply:
            self.send_header("Assent-Receipt", "cached;join=cached")
            self.send_header("Assent-Receipt", f"{call};join={call};{reply['flags']}")
        self.send_header("Location", reply.get("to", ""))
        self.send_header("WWW-Authenticate", 'Digest realm="test", nonce="1"')
        self.send_header("Content-Length", "9" if "cut" in reply else "2")
        self.end_headers()
        self.wfile.write(b"ok")

    do_GET = do_POST

    def log_message(self, *_: Any) -> None:
        pass


class Mock(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.host = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.host}/"
        self.calls: List[str] = []
        self.script: List[str] = []
        self.arrived, self.proceed = threading.Event(), threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self) -> None:
        self.proceed.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: Any) -> None:
        """The caller may have closed the connection."""


class Receipts(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, no_proxy="*"))
        self.service = Mock()
        self.addCleanup(self.service.close)
        self.coordinator.checks_accounts = True
        self.client = self.listing(safeguards=True)

    def listing(self, **options: Any) -> assent.Client:
        return self.connect(self.coordinator.address, propagate_to=self.service.host, **options)

    def at(self, reply: str, then: Optional[str] = None) -> str:
        return f"{self.service.url}?{reply}" + (f"&to={quote(then)}" if then else "")

    @contextmanager
    def commits(self, kept: str = "", acknowledged: str = "",
                unanswered: bool = False) -> Iterator[assent.Transaction]:
        """The digits are the positions of the requests that the service receives."""
        self.service.calls = []
        with self.client.transaction() as tx:
            yield tx
        self.assert_account(kept, acknowledged, unanswered)

    def assert_account(self, kept: str, acknowledged: str, unanswered: bool) -> None:
        self.assertEqual(self.coordinator.requests("Commit")[-1].account, api.CallAccount(
            receipts=[self.service.calls[int(one)] for one in kept], unanswered=unanswered,
            acknowledged=[self.service.calls[int(one)] for one in acknowledged]))

    @contextmanager
    def aborts(self, why: str = UNHANDLED) -> Iterator[assent.Transaction]:
        before = self.asked()
        with self.assertRaisesRegex(assent.Aborted, why), self.client.transaction() as tx:
            yield tx
        self.assertEqual(self.asked(), [*before, "Rollback"])

    def error_of(self, function: Any, *args: Any, **kwargs: Any) -> Exception:
        errors = (requests.RequestException, *(one.HTTPError for one in HTTPX))
        with self.assertRaises(errors) as raised:
            function(*args, **kwargs)
        error: Exception = raised.exception
        return error

    def test_success_is_kept(self) -> None:
        for post in POSTS.values():
            with self.commits(kept="01") as tx:
                assent.acknowledge(post(self.at(WROTE)))
                response = post(self.at(WROTE), headers={**tx.headers(), "Assent-Call": "copied"})
            self.assertNotIn("copied", self.service.calls)
            self.assertNotIn("assent-call", response.request.headers)
            self.assertEqual(pickle.loads(pickle.dumps(response)).content, b"ok")

    def test_failure_needs_its_own_acknowledgement(self) -> None:
        for post in POSTS.values():
            with self.aborts("POST http://127.0.0.1:\\d+/ failed with status 404"):
                post(self.at(UNDONE))
                assent.acknowledge(post(self.at(UNDONE)))
            with self.aborts("got no reply"):
                self.error_of(post, self.at("none"))
            with self.commits(acknowledged="01"):
                assent.acknowledge(post(self.at(UNDONE)))
                assent.acknowledge(self.error_of(post(self.at(UNDONE)).raise_for_status))
            with self.commits(acknowledged="012", unanswered=True):
                assent.acknowledge(post(self.at("status=502")))
                assent.acknowledge(self.error_of(post, self.at("none")))
                wrapper = LookupError()
                wrapper.__cause__ = self.error_of(post, self.at(f"{WROTE}&cut"))
                assent.acknowledge(wrapper)

    def test_failed_read_needs_none(self) -> None:
        with self.commits(acknowledged="01", unanswered=True):
            requests.get(self.at(UNDONE))
            self.error_of(httpx.get, self.at("none"), verify=False)

    def test_success_without_a_receipt(self) -> None:
        why = f"{self.service.host}.*without a receipt.*upgrade.*middleware.*propagate_to"
        for post in (*POSTS.values(), requests.get):
            with self.aborts(why):
                with self.assertRaisesRegex(assent.InvalidArgument, why) as raised:
                    post(self.at("status=200"))
                assent.acknowledge(raised.exception)

    def test_each_hop_of_a_redirect_is_a_call(self) -> None:
        unlisted = Mock()
        self.addCleanup(unlisted.close)
        for post in POSTS.values():
            with self.commits(kept="12", acknowledged="0", unanswered=True) as tx:
                post(self.at("status=307", self.at(WROTE)))
                post(self.at("status=303&flags=effects", f"{unlisted.url}?status=200"),
                     headers={**tx.headers(), "Assent-Call": "copied"})
            with self.aborts():
                post(self.at("status=307", self.at(UNDONE)))
            # The application never learns that the second hop has succeeded.
            chain = self.at("status=307", self.at("status=303&flags=effects", self.at("none")))
            with self.aborts():
                self.error_of(post, chain)
            with self.commits(acknowledged="012", unanswered=True):
                assent.acknowledge(self.error_of(post, chain))
        self.assertEqual(unlisted.calls, [""] * len(POSTS))

    def test_retry_acknowledges_only_an_equal_request_with_a_key(self) -> None:
        first: Dict[str, Any] = {"url": self.service.url, "json": 1,
                                 "headers": {"Idempotency-Key": "k"}}
        change: Any
        for post in POSTS.values():
            self.service.script = ["status=503", WROTE] * 5
            with self.commits(kept="1", acknowledged="0", unanswered=True):
                post(**first)
                post(**first)
            for change in ({"url": f"{self.service.url}other"}, {"json": 2},
                           {"headers": {"Idempotency-Key": "other"}}):
                with self.aborts():
                    post(**first)
                    post(**{**first, **change})
            with self.aborts():
                post(self.service.url)
                post(self.service.url)
        self.service.script = ["status=503", WROTE]
        with self.aborts():
            for content in (b"1", b"2"):
                requests.post(self.service.url, io.BytesIO(content), headers=first["headers"])

    def test_retries_of_urllib3_are_one_call(self) -> None:
        session = self.enterContext(requests.Session())
        session.mount("http://", requests.adapters.HTTPAdapter(max_retries=urllib3.Retry(
            1, status_forcelist=[404], allowed_methods=None)))
        self.service.script = ["none", WROTE, UNDONE, UNDONE]
        with self.commits(kept="0", unanswered=True):
            session.post(self.service.url)
        self.assertEqual(len(set(self.service.calls)), 1)
        with self.commits(acknowledged="0", unanswered=True):
            assent.acknowledge(self.error_of(session.post, self.service.url))

    def test_response_stands_for_the_challenge_of_an_authentication(self) -> None:
        for name, auth in (("requests", requests.auth.HTTPDigestAuth),
                           (httpx.__name__, httpx.DigestAuth)):
            self.service.script = ["status=401&flags=undone", WROTE] * 2
            with self.aborts("status 401"):
                POSTS[name](self.service.url, auth=auth("user", "secret"))
            with self.commits(kept="1", acknowledged="0"):
                assent.acknowledge(POSTS[name](self.service.url, auth=auth("user", "secret")))

    def test_hooks(self) -> None:
        def acknowledge(response: Any, **_: Any) -> None:
            assent.acknowledge(response)

        def reject(_: Any) -> None:
            raise httpx.HTTPError("rejected")

        with self.commits(acknowledged="0"):
            requests.post(self.at(UNDONE), hooks={"response": acknowledge})
        with self.aborts(), httpx.Client(verify=False, event_hooks={"response": [reject]}) as one:
            self.error_of(one.post, self.at(WROTE))

    def test_error_in_a_streamed_body_loses_the_receipt(self) -> None:
        def with_requests(url: str) -> None:
            with requests.post(url, stream=True) as response:
                list(response.iter_lines())

        def with_httpx(url: str) -> None:
            with httpx.stream("POST", url, verify=False) as response:
                list(response.iter_raw())

        async def with_asyncio(url: str) -> None:
            async with httpx.AsyncClient(verify=False) as one, one.stream("POST", url) as response:
                await response.aread()

        read: Any
        for read in (with_requests, with_httpx, lambda url: asyncio.run(with_asyncio(url))):
            with self.commits(kept="0", acknowledged="1", unanswered=True):
                read(self.at(WROTE))
                assent.acknowledge(self.error_of(read, self.at(f"{WROTE}&cut")))
        with self.commits(kept="0"), requests.post(self.at(WROTE), stream=True) as response:
            next(response.iter_content())

    def test_timeout_and_cancellation(self) -> None:
        async def cancelled() -> BaseException:
            async with httpx.AsyncClient(verify=False) as client:
                task = asyncio.ensure_future(client.post(self.at("slow")))
                await asyncio.to_thread(self.service.arrived.wait, HANG_TIMEOUT)
                with self.assertRaises(TimeoutError) as raised:
                    await asyncio.wait_for(task, 0.001)
            return raised.exception

        with self.commits(acknowledged="0", unanswered=True):
            assent.acknowledge(asyncio.run(cancelled()))
        with self.aborts("got no reply"):
            self.error_of(requests.post, self.at("slow"), timeout=(HANG_TIMEOUT, 0.01))

    def test_jobs(self) -> None:
        with self.commits(kept="0"), ThreadPoolExecutor(1) as pool:
            job = pool.submit(requests.post, self.at(f"{WROTE}&slow"))
            self.assertRaises(WaitTimeout, job.result, 0)
            self.service.proceed.set()
            job.result()
        with self.client.transaction(), ThreadPoolExecutor(4) as pool:
            for response in pool.map(requests.post, [self.at(WROTE), self.at(UNDONE)] * 8):
                assent.acknowledge(response)
        account = self.coordinator.requests("Commit")[-1].account
        self.assertEqual((len(account.receipts), len(account.acknowledged)), (8, 8))

    def test_reply_to_an_abandoned_job_is_not_kept(self) -> None:
        async def cancelled() -> None:
            task = asyncio.ensure_future(asyncio.to_thread(requests.post, self.at(f"{WROTE}&slow")))
            await asyncio.to_thread(self.service.arrived.wait, HANG_TIMEOUT)
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(task, 0.001)
            self.service.proceed.set()

        with self.aborts("stopped waiting"):
            asyncio.run(cancelled())
        self.service.proceed.clear()
        with self.aborts("stopped waiting"), ThreadPoolExecutor(1) as pool:
            job = pool.submit(requests.post, self.at(f"{WROTE}&slow"))
            self.assertRaises(WaitTimeout, job.result, 0)
            self.service.proceed.set()

    def test_transport_without_a_session_and_call_by_hand(self) -> None:
        with self.commits(kept="01") as tx, httpx.HTTPTransport(verify=False) as transport:
            transport.handle_request(httpx.Request("POST", self.at(WROTE))).read()
            with tx.call("POST", self.at(WROTE)) as call:
                response = requests.post(self.at(WROTE), headers=call.headers)
                call.finish(response.status_code, response.headers.get("Assent-Receipt"))

    def test_older_leader_is_refused(self) -> None:
        self.coordinator.checks_accounts = False
        with self.aborts("upgrade the coordinators"):
            self.assertRaises(assent.InvalidArgument, requests.post, self.at(WROTE))
        self.assertEqual(self.service.calls, [])

    def test_without_safeguards_nothing_is_collected(self) -> None:
        with self.listing().transaction():
            for post in POSTS.values():
                post(self.at("status=200"), headers={"Assent-Call": "copied"})
                post(self.at("status=502"))
                assent.acknowledge(post(self.at("status=404")))
        self.assertEqual(set(self.service.calls), {""})
        self.assertFalse(self.coordinator.requests("Commit")[0].HasField("account"))

    def test_test_mode_accepts_a_mock_but_no_ignored_failure(self) -> None:
        client = self.listing(safeguards=True, test_mode=True)
        with client.transaction():
            requests.post(self.at("status=200"))
            assent.acknowledge(requests.post(self.at("status=404")))
        with self.assertRaisesRegex(assent.Aborted, UNHANDLED), client.transaction():
            requests.post(self.at("status=404"))
