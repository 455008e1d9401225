"""What a business system has to adopt from the engine. It only reads, and never sends a refused command again."""

from dataclasses import dataclass

from . import api


@dataclass(frozen=True, kw_only=True)
class Adopt:
    """The result of `reconcile`. If `agrees` is true, only the version is new."""

    agrees: bool
    """True if your system already had the same nodes and the same outcome."""
    nodes: list[str]
    """The nodes at which the instance waits, each once."""
    version: int
    """The version to remember."""
    outcome: api.Outcome | None
    """How it finished; `None` while it runs."""
    decisions: list[api.LastTransition]
    """Decisions that were made, undone or made valid again after your version, oldest first."""
    has_gap: bool
    """True if there were more decisions than these. `trace` has all of them."""
    divergences: list[api.Divergence]
    """Gateways that would have decided differently with your variables. The engine keeps its decisions."""
    standing: api.Standing


def nodes_of(standing: api.Standing | None) -> list[str]:
    """The nodes at which an instance waits, each once. Timers and events that only watch a node are left out."""
    current = standing.current_nodes if standing else []
    return list(dict.fromkeys(it.node for it in current if getattr(it.waits_for, "host_key", None) is None))
