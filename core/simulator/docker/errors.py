"""The engine's errors, with the status codes and messages of Docker Engine 26."""

from __future__ import annotations


class EngineError(Exception):
    """An error response: its HTTP status and message."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status
        self.message = message


def no_such(kind: str, name: str) -> EngineError:
    """A container, image, network or volume does not exist."""
    messages = {"network": f"network {name} not found", "volume": f"get {name}: no such volume"}
    return EngineError(404, messages.get(kind, f"No such {kind}: {name}"))


def name_taken(name: str, owner_id: str) -> EngineError:
    """The name belongs to another container."""
    text = (
        f'Conflict. The container name "/{name}" is already in use by container "{owner_id}". '
        "You have to remove (or rename) that container to be able to reuse that name."
    )
    return EngineError(409, text)


def port_taken(container: str, address: str, *, by_docker: bool) -> EngineError:
    """A port of the host is in use."""
    reason = (
        f"Bind for {address} failed: port is already allocated"
        if by_docker
        else f"Error starting userland proxy: listen tcp4 {address}: bind: address already in use"
    )
    text = f"driver failed programming external connectivity on endpoint {container}: {reason}"
    return EngineError(500, text)
