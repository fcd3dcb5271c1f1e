"""The HTTP response for each exception of a view or of its commit."""
import logging
from typing import Optional

import assent
import requests
from django.http import HttpRequest, JsonResponse
from django.utils.deprecation import MiddlewareMixin

logger = logging.getLogger(__name__)


class Refusal(Exception):
    """Like any exception, it rolls back the request's work in both services."""

    def __init__(self, status: int, error: object) -> None:
        super().__init__(error)
        self.status, self.error = status, error


class ErrorResponses(MiddlewareMixin):  # type: ignore[misc]
    def process_exception(self, request: HttpRequest, error: Exception) -> Optional[JsonResponse]:
        if isinstance(error, Refusal):
            return JsonResponse({"error": error.error}, status=error.status)
        if isinstance(error, (assent.Aborted, assent.OutcomeUnknown, requests.RequestException)):
            # An order's key is unique, so a retry is safe even if the outcome is unknown.
            logger.warning("order %s: %r", request.headers.get("Idempotency-Key"), error)
            return JsonResponse({"error": "unavailable: retry with the same key"}, status=503)
        return None
