"""What a handler's function gets, and what it answers."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Event:
    """One call of the engine. `data` has all its members."""

    data: Mapping[str, Any]
    transaction: Any = field(default=None, repr=False)
    """The connection of a `SqlStore`. Book on it, and do not commit."""
    was_tried: bool = False
    """For a confirm or cancel: the function has allowed the try, or done the call, with this key."""

    @property
    def name(self) -> str:
        """Such as `task.before_submit`."""
        return str(self.data.get("event"))

    @property
    def phase(self) -> str:
        """`try`, `confirm`, `cancel`, `notify` or `call`."""
        return str(self.data["phase"])

    @property
    def key(self) -> str:
        """The same in a repeat, and in the confirm or cancel of a try."""
        return str(self.data["event_key"])

    @property
    def operation_key(self) -> str | None:
        """A newer try or call with this key replaces an older one."""
        return self.data.get("operation_key")

    @property
    def definition_key(self) -> str | None:
        return self.data.get("definition_key")

    @property
    def business_id(self) -> str | None:
        """The business key, or else the instance key."""
        return self.data.get("business_id")

    @property
    def instance_key(self) -> str | None:
        return self.data.get("instance_id")

    @property
    def node(self) -> str | None:
        return self.data.get("node_id")

    @property
    def task_key(self) -> str | None:
        return self.data.get("task_id")

    @property
    def initiator(self) -> str | None:
        return self.data.get("initiator")

    @property
    def operator(self) -> str | None:
        return self.data.get("operator")

    @property
    def decision(self) -> str | None:
        return self.data.get("decision")

    @property
    def variables(self) -> Mapping[str, Any]:
        """Raises `LookupError` if they were too large to be sent; read the instance then."""
        variables: Mapping[str, Any] | None = self.data.get("variables", {})
        if variables is None:
            raise LookupError("the variables were too large for this event; read the instance")
        return variables


@dataclass(frozen=True)
class Lookup:
    """The engine asks for the options of a field of the type `lookup`."""

    definition_key: str
    field: str
    user: str | None
    text: str
    """What the person searches for."""
    values: Sequence[str] | None
    """If set, the person has chosen these. Answer with those that they may choose."""


@dataclass(frozen=True)
class Answer:
    """A function that returns `None` allows."""

    members: Mapping[str, Any]

    @staticmethod
    def allow() -> "Answer":
        return Answer({})

    @staticmethod
    def block(message: str) -> "Answer":
        """Refuses a try. Nothing is booked or remembered."""
        return Answer({"alertMessage": _said(message)})

    @staticmethod
    def warn(message: str) -> "Answer":
        """A weak block: the person may go on."""
        return Answer({"alertMessage": _said(message), "weakBlock": True})

    @staticmethod
    def result(variables: Mapping[str, Any] | None = None, *, outcome: str | None = None) -> "Answer":
        """The result of a service task."""
        members = {"variables": variables, "outcome": outcome}
        return Answer({name: it for name, it in members.items() if it is not None})

    @staticmethod
    def error(code: str, message: str = "", variables: Mapping[str, Any] | None = None) -> "Answer":
        """A business error of a service task. Nothing is booked."""
        return Answer({"error": {"code": code, "message": message}, **Answer.result(variables).members})

    @staticmethod
    def participants(users: Sequence[str]) -> "Answer":
        """The answer of a resolver."""
        return Answer({"participants": users})


def _said(message: str) -> str:
    if not message.strip():
        raise ValueError("a block needs a message for the person")
    return message
