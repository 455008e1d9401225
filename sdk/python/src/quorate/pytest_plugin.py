"""The fixtures that pytest finds when this package is installed."""

from collections.abc import Iterator, Mapping
from typing import Any

import pytest

from ._client import Client
from ._handler import Handler
from .testing import DevServer


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("quorate_models", "files that each quorate_server deploys", type="paths")
    parser.addini("quorate_scope", "the scope of quorate_server, such as module or session", default="function")


def _scope(fixture_name: str, config: pytest.Config) -> Any:
    return config.getini("quorate_scope")


@pytest.fixture(scope=_scope)
def quorate_endpoints() -> Mapping[str, Handler | str]:
    """Override it to name the endpoints that models call: each is a `Handler` or a URL."""
    return {}


@pytest.fixture(scope=_scope)
def quorate_config() -> str:
    """Override it with TOML for `quorate dev --config`."""
    return ""


@pytest.fixture(scope=_scope)
def quorate_server(
    pytestconfig: pytest.Config, quorate_endpoints: Mapping[str, Handler | str], quorate_config: str
) -> Iterator[DevServer]:
    """A `quorate dev` with its clock and assertions, on which the files of `quorate_models` are deployed."""
    with DevServer(endpoints=quorate_endpoints, config=quorate_config) as server:
        if models := pytestconfig.getini("quorate_models"):
            server.client.deploy(*models)
        yield server


@pytest.fixture(scope=_scope)
def quorate_client(quorate_server: DevServer) -> Client:
    """The client of `quorate_server`."""
    return quorate_server.client
