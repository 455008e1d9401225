"""The library of Quorate. `Client` and `AsyncClient` have every operation, and `quorate.api` has their records."""

from . import api
from ._calls import AsyncPages, Pages
from ._client import AsyncClient, Client
from ._errors import (
    Conflict,
    FeedGap,
    Invalid,
    NodeMismatch,
    NotAuthorized,
    NotFound,
    OutcomeUnknown,
    QuorateError,
    Refused,
    Repair,
    StrongBlock,
    WeakBlock,
)
from ._events import Answer, Event, Lookup
from ._feed import AsyncFeed, Feed
from ._handler import Handler, HandlerServer, Response
from ._json import dumps, loads
from ._reconcile import Adopt, nodes_of
from ._stores import (
    AsyncPositions,
    FilePositions,
    MemoryPositions,
    MemoryStore,
    Positions,
    SqlPositions,
    SqlStore,
    Store,
)
from ._worker import AsyncWorker, BusinessError, JobFailure, Worker
from .api import Job, Operator, Standing

__all__ = [
    "Adopt",
    "Answer",
    "AsyncClient",
    "AsyncFeed",
    "AsyncPages",
    "AsyncPositions",
    "AsyncWorker",
    "BusinessError",
    "Client",
    "Conflict",
    "Event",
    "Feed",
    "FeedGap",
    "FilePositions",
    "Handler",
    "HandlerServer",
    "Invalid",
    "Job",
    "JobFailure",
    "Lookup",
    "MemoryPositions",
    "MemoryStore",
    "NodeMismatch",
    "NotAuthorized",
    "NotFound",
    "Operator",
    "OutcomeUnknown",
    "Pages",
    "Positions",
    "QuorateError",
    "Refused",
    "Repair",
    "Response",
    "SqlPositions",
    "SqlStore",
    "Standing",
    "Store",
    "StrongBlock",
    "WeakBlock",
    "Worker",
    "api",
    "dumps",
    "loads",
    "nodes_of",
]
