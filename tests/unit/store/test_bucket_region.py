"""The region that a store demands, of a stand-in that checks the signature's region as Amazon does."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from core.store.buckets.client import StoreLogin, demanded_region

REGION = "eu-central-1"
LISTING = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"
REJECTIONS = {
    "malformed": (400, f"<Error><Code>AuthorizationHeaderMalformed</Code><Region>{REGION}</Region></Error>", False),
    "moved": (301, "<Error><Code>PermanentRedirect</Code></Error>", True),
    "lenient": (200, LISTING, True),
}
"""By bucket: the answer to another region, and whether it has the header with the right one."""


class Store(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        is_right = f"/{REGION}/s3/" in self.headers["Authorization"]
        status, body, has_header = (200, LISTING, True) if is_right else REJECTIONS[self.path[1:].partition("?")[0]]
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        if has_header:
            self.send_header("x-amz-bucket-region", REGION)
        self.end_headers()
        self.wfile.write(body.encode())


@pytest.fixture(scope="module")
def endpoint() -> Iterator[str]:
    with HTTPServer(("127.0.0.1", 0), Store) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.mark.parametrize("bucket", REJECTIONS)
@pytest.mark.parametrize("region", ["", "us-west-2", REGION])
def test_only_a_rejection_names_another_region(endpoint: str, bucket: str, region: str) -> None:
    demanded = demanded_region(bucket, "site/", StoreLogin(endpoint, region, "", "key", "secret"))
    assert demanded == ("" if region == REGION or bucket == "lenient" else REGION)
