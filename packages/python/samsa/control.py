"""Sends requests to the control port of a cluster."""

import json
import os
import warnings
from collections.abc import Mapping
from datetime import datetime, timedelta
from http.client import HTTPConnection, HTTPException
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

from .error import SamsaError
from .names import camel_case, in_python_terms

# The cluster limits its own waits. This limit only guards against a process that hangs.
HANG_SECONDS = 300


class Control:
    """Each request has its own connection, so threads and forked processes may share this object."""

    def __init__(self, url: str) -> None:
        self.url = url

    def __call__(self, method: str, /, *parts: str | int, **fields: object) -> Any:
        __tracebackhide__ = True
        path = "".join(f"/{quote(str(part), safe='')}" for part in parts)
        given = in_api_terms(fields)
        body = json.dumps(given, allow_nan=False).encode() if method == "POST" else None
        query = "" if body else f"?{urlencode(given, doseq=True)}"
        wait_ms = float(given.get("timeoutMs") or os.environ.get("SAMSA_WAIT_TIMEOUT_MS") or 0)
        # Unlike urllib, this class ignores the proxies of the environment.
        connection = HTTPConnection(urlsplit(self.url).netloc, timeout=HANG_SECONDS + wait_ms / 1000)
        token = os.environ.get("SAMSA_CONTROL_TOKEN")
        try:
            connection.request(method, path + query, body, {"Authorization": f"Bearer {token}"} if token else {})
            response = connection.getresponse()
            answer = json.load(response)
        except (OSError, HTTPException) as error:
            raise SamsaError(f"the cluster at {self.url} has not responded: {error}") from None
        finally:
            connection.close()
        if response.status != 200:
            raise SamsaError(in_python_terms(answer["message"]), answer.get("code"))
        for warning in answer.get("warnings", []):
            warnings.warn(in_python_terms(warning), stacklevel=3)
        return answer


def in_api_terms(fields: Mapping[str, object]) -> dict[str, Any]:
    """Turns `timeout_ms` into `timeoutMs` and `from_` into `from`. Nested names are data, so they stay."""
    return {camel_case(name): _plain(value) for name, value in fields.items() if value is not None}


def _plain(value: object) -> object:
    if isinstance(value, datetime):
        return value.astimezone().isoformat(timespec="milliseconds")
    if isinstance(value, timedelta):
        return round(value.total_seconds() * 1000)
    return value
