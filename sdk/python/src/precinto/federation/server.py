"""Serves Flower's Fleet API, with TLS and node authentication, to the participants of one plan.

The command `flower-superlink` is not used: on the same port, it serves a Control API with which anybody
could register a key or start code.
"""

from __future__ import annotations

import socket
import tempfile
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import uvicorn
from fastapi import FastAPI, Request, Response
from flwr.app import Message
from flwr.app.message import remove_content_from_message
from flwr.common.constant import NOOP_ACCOUNT_NAME, NOOP_FLWR_AID, SUPERLINK_NODE_ID
from flwr.server.superlink.linkstate import LinkStateFactory
from flwr.supercore.constant import FLWR_IN_MEMORY_DB_NAME, NOOP_FEDERATION_ID, TaskType
from flwr.supercore.error import http_error_translator
from flwr.supercore.heartbeat import HeartbeatSender
from flwr.supercore.inflatable.inflatable_object import (
    get_all_nested_objects,
    get_object_tree,
    iterate_object_tree,
)
from flwr.supercore.inflatable.inflatable_utils import inflate_object_from_contents
from flwr.supercore.object_store import NoObjectInStoreError, ObjectStoreFactory
from flwr.supercore.primitives.asymmetric import public_key_to_bytes
from flwr.supercore.protobuf.translation import ProtobufTranslationMiddleware
from flwr.supercore.task_identity import TaskIdentity
from flwr.superlink.federation import NoOpFederationManager
from flwr.superlink.routers.fleet.node_auth import NodeAuthMiddleware
from flwr.superlink.routers.fleet.router import router
from starlette.middleware import Middleware
from starlette.middleware.base import BaseHTTPMiddleware

from precinto.federation.keys import Key
from precinto.federation.plan import Plan, split_address
from precinto.training import TrainingError, say

STEP_SECONDS = 600
"""Time in which every participant must reply to a message."""
_MAX_REQUEST_BYTES = 8 << 20
_MAX_CONNECTIONS = 256
_POLL_SECONDS = 0.05


class Fleet:
    """The coordinator's view of the participants. Flower's workflows use this object as their `Grid`."""

    def __init__(self, plan: Plan) -> None:
        self.factory = LinkStateFactory(
            FLWR_IN_MEMORY_DB_NAME, NoOpFederationManager(), ObjectStoreFactory()
        )
        self._state = state = self.factory.state()
        self.members: dict[int, str] = {
            state.create_node(
                NOOP_FLWR_AID, NOOP_ACCOUNT_NAME, public_key_to_bytes(it.public_key()), 0
            ): it.member
            for it in plan.participants
        }
        """The participants' member ids, by Flower's node id."""
        self.run_id: int = state.create_run(
            None, None, None, {}, NOOP_FEDERATION_ID, None, NOOP_FLWR_AID, TaskType.SERVER_APP
        )
        task = state.get_run_info(run_ids=[self.run_id])[0].primary_task_id
        state.claim_task(task)
        state.activate_task(task)
        TaskIdentity.task_id = task
        TaskIdentity.run_id = self.run_id
        TaskIdentity.node_id = SUPERLINK_NODE_ID
        self.heartbeat = HeartbeatSender(lambda: state.acknowledge_task_heartbeat(task))

    def online(self) -> set[int]:
        """Returns Flower's node ids of the connected participants."""
        return set(self._state.get_nodes(self.run_id))

    def await_all(self, seconds: float) -> None:
        """Waits until every participant is connected."""
        deadline = time.monotonic() + seconds
        last_printed = ""
        while absent_members := self._member_names(self.members.keys() - self.online()):
            if time.monotonic() > deadline:
                raise TrainingError(f"{absent_members} did not join within {seconds:g} seconds")
            if absent_members != last_printed:
                say(f"Waiting for {(last_printed := absent_members)}")
            time.sleep(_POLL_SECONDS)

    def send_and_receive(
        self, messages: Iterable[Message], *, timeout: float | None = None
    ) -> list[Message]:
        """Returns a reply to every message, or raises an error that names the participant that failed."""
        timeout = timeout or STEP_SECONDS
        node_by_pending_request = {self._push(it): it.metadata.dst_node_id for it in messages}
        deadline = time.monotonic() + timeout
        replies = []
        reply_headers: dict[str, Message] = {}
        while node_by_pending_request:
            time.sleep(_POLL_SECONDS)
            new_replies = self._state.get_message_res(set(node_by_pending_request), self.run_id)
            reply_headers |= {it.metadata.reply_to_message_id: it for it in new_replies}
            if offline_members := self._member_names(set(node_by_pending_request.values()) - self.online()):
                raise TrainingError(
                    f"{offline_members} failed, or lost the connection; its own output has the cause"
                )
            for request_id in reply_headers.keys() & node_by_pending_request.keys():
                if reply := self._inflate(reply_headers[request_id], node_by_pending_request[request_id]):
                    replies.append(reply)
                    del node_by_pending_request[request_id]
                    self._state.delete_messages({request_id})
            if node_by_pending_request and time.monotonic() > deadline:
                raise TrainingError(
                    f"{self._member_names(node_by_pending_request.values())}"
                    f" did not reply within {timeout:g} seconds"
                )
        return replies

    def dismiss(self, messages: Iterable[Message], seconds: float) -> None:
        """Sends last messages, and waits a limited time for the participants to disconnect."""
        for message in messages:
            self._push(message)
        deadline = time.monotonic() + seconds
        while self.online() and time.monotonic() < deadline:
            time.sleep(_POLL_SECONDS)

    def _push(self, message: Message) -> str:
        message.metadata.__dict__["_message_id"] = message.object_id
        store = self._state.object_store
        store.preregister(self.run_id, get_object_tree(message))
        for name, it in get_all_nested_objects(message).items():
            store.put(name, it.deflate())
        if not (message_id := self._state.store_message_ins(remove_content_from_message(message))):
            raise TrainingError("Flower has ended the run, because the coordinator's process was paused")
        return str(message_id)

    def _inflate(self, reply: Message, node: int) -> Message | None:
        """Returns the reply with its content; `None` until the whole content has arrived."""
        store = self._state.object_store
        message_id = reply.metadata.message_id
        member = self.members[node]
        if reply.has_error():
            raise TrainingError(f"Flower failed to deliver the reply of {member}")
        try:
            object_ids = [it.object_id for it in iterate_object_tree(store.get_object_tree(message_id))]
        except NoObjectInStoreError:
            raise TrainingError(f"the upload of {member} took too long") from None
        if not all((contents := {it: store.get(it) for it in object_ids}).values()):
            return None
        store.delete(message_id)
        return inflate_object_from_contents(message_id, contents)

    def _member_names(self, nodes: Iterable[int]) -> str:
        return ", ".join(sorted(self.members[it] for it in nodes))


@contextmanager
def serve(plan: Plan, key: Key, listen: str) -> Iterator[Fleet]:
    """Serves the Fleet API at the address `listen` while the `with` block runs."""
    fleet = Fleet(plan)
    middleware = [
        Middleware(BaseHTTPMiddleware, dispatch=_limit_size),
        Middleware(BaseHTTPMiddleware, dispatch=http_error_translator),
        Middleware(ProtobufTranslationMiddleware),
        Middleware(NodeAuthMiddleware),
    ]
    app = FastAPI(openapi_url=None, middleware=middleware)
    app.state.linkstate_factory = fleet.factory
    app.state.enable_supernode_auth = True
    app.include_router(router)
    with tempfile.TemporaryDirectory() as directory:
        (certificate := Path(directory, "certificate.pem")).write_text(plan.certificate)
        config = uvicorn.Config(
            app,
            ssl_certfile=certificate,
            ssl_keyfile=key.private_file,
            log_level="critical",
            ws="none",
            limit_concurrency=_MAX_CONNECTIONS,
            timeout_graceful_shutdown=2,
        )
        config.load()
    server = uvicorn.Server(config)
    with _listen(listen) as listener:
        thread = threading.Thread(target=server.run, args=([listener],), daemon=True)
        thread.start()
        fleet.heartbeat.start()
        try:
            yield fleet
        finally:
            fleet.heartbeat.stop()
            server.should_exit = True
            thread.join()


def _listen(address: str) -> socket.socket:
    try:
        host, port = split_address(address)
        listener = socket.create_server(
            (host, port), family=socket.AF_INET6 if ":" in host else socket.AF_INET
        )
    except (OSError, ValueError) as error:
        raise TrainingError(
            f"failed to listen on {address}: {error}; --listen selects a local address"
        ) from None
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return listener


async def _limit_size(request: Request, call_next: Any) -> Response:
    """Refuses a long body, which Flower would read before it authenticates the sender."""
    if (
        "transfer-encoding" in request.headers
        or int(request.headers.get("content-length", 0)) > _MAX_REQUEST_BYTES
    ):
        return Response(status_code=413)
    return await call_next(request)
