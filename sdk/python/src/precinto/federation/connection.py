"""A participant's connection to Flower's Fleet API.

The command `flower-supernode` is not used: it would run any code that the coordinator sends, on the machine
that holds the scans.

In this module, a *node* is Flower's name for a participant, not a Precinto node.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import httpx
from flwr.app import Message
from flwr.app.message import remove_content_from_message
from flwr.common.constant import HEARTBEAT_DEFAULT_INTERVAL
from flwr.common.serde import message_to_proto
from flwr.proto import fleet_pb2
from flwr.proto.heartbeat_pb2 import SendNodeHeartbeatRequest
from flwr.proto.node_pb2 import Node
from flwr.supercore.heartbeat import HeartbeatSender
from flwr.supercore.inflatable import inflatable_protobuf_utils as calls
from flwr.supercore.inflatable.inflatable_object import (
    get_all_nested_objects,
    get_object_tree,
    no_object_id_recompute,
)
from flwr.supercore.inflatable.inflatable_utils import pull_and_inflate_object_from_tree, push_objects
from flwr.supercore.primitives.asymmetric import public_key_to_bytes
from flwr.supercore.retry import RetryInvoker, constant
from flwr.supernode.fleet_http_client import FleetHttpClient
from flwr.supernode.node_auth_http_interceptor import NodeAuthHttpInterceptor

from precinto.federation.keys import Key
from precinto.federation.plan import Plan
from precinto.training import TrainingError, say

_MAX_PAUSE_SECONDS = 2.0
_REQUEST_TRIES = 3


class Connection:
    """Receives the coordinator's messages, and sends the replies."""

    def __init__(self, client: FleetHttpClient, node: Node) -> None:
        self._client = client
        self._node = node

    def receive(self, seconds: float) -> Message:
        """Waits for the next message."""
        client = self._client
        node = self._node
        for _ in _attempts(seconds):
            if (response := client.PullMessages(fleet_pb2.PullMessagesRequest(node=node))).messages_list:
                metadata = response.messages_list[0].metadata
                message = pull_and_inflate_object_from_tree(
                    response.message_object_trees[0],
                    calls.make_pull_object_fn_protobuf(client.PullObject, node, metadata.run_id),
                    calls.make_confirm_message_received_fn_protobuf(
                        client.ConfirmMessageReceived, node, metadata.run_id
                    ),
                    return_type=Message,
                    max_time=seconds,
                )
                message.metadata.__dict__["_message_id"] = metadata.message_id
                return message
        raise TrainingError(
            f"the coordinator sent nothing for {seconds:g} seconds; its output names whom it awaits"
        )

    def send(self, reply: Message) -> None:
        """Uploads a reply."""
        with no_object_id_recompute():
            reply.metadata.__dict__["_message_id"] = reply.object_id
            request = fleet_pb2.PushMessagesRequest(
                node=self._node,
                messages_list=[message_to_proto(remove_content_from_message(reply))],
                message_object_trees=[get_object_tree(reply)],
            )
            response = self._client.PushMessages(request)
            push = calls.make_push_object_fn_protobuf(
                self._client.PushObject, self._node, reply.metadata.run_id, response.session_id
            )
            push_objects(
                get_all_nested_objects(reply), push, object_ids_to_push=set(response.objects_to_push)
            )

    def beat(self) -> bool:
        """Reports that the participant is alive, and returns whether the report arrived."""
        request = SendNodeHeartbeatRequest(node=self._node, heartbeat_interval=HEARTBEAT_DEFAULT_INTERVAL)
        with suppress(httpx.HTTPError):
            return bool(self._client.SendNodeHeartbeat(request).success)
        return False


@contextmanager
def connect(plan: Plan, key: Key, seconds: float) -> Iterator[Connection]:
    """Joins the run, and waits up to `seconds` for the coordinator to start."""
    with FleetHttpClient.from_server_address(
        plan.address,
        insecure=False,
        root_certificates=plan.certificate.encode(),
        interceptors=[NodeAuthHttpInterceptor(key.private, key.private.public_key())],
        retry_invoker=RetryInvoker(constant, httpx.TransportError, max_tries=_REQUEST_TRIES, max_time=None),
    ) as client:
        node_id = _activate(client, plan, key, seconds)
        connection = Connection(client, Node(node_id=node_id))
        heartbeat = HeartbeatSender(connection.beat)
        heartbeat.start()
        try:
            yield connection
        except httpx.HTTPError as error:
            raise TrainingError(
                f"lost the connection to the coordinator at {plan.address}: {error}"
            ) from None
        finally:
            heartbeat.stop()
            with suppress(httpx.HTTPError):
                client.DeactivateNode(fleet_pb2.DeactivateNodeRequest(node_id=node_id))


def _activate(client: FleetHttpClient, plan: Plan, key: Key, seconds: float) -> int:
    """Activates the participant at the coordinator, and returns its Flower node id."""
    request = fleet_pb2.ActivateNodeRequest(
        public_key=public_key_to_bytes(key.private.public_key()),
        heartbeat_interval=HEARTBEAT_DEFAULT_INTERVAL,
    )
    coordinator = f"the coordinator at {plan.address}"
    last_error = ""
    for _ in _attempts(seconds):
        try:
            return int(client.ActivateNode(request).node_id)
        except httpx.HTTPStatusError as error:
            if error.response.status_code == httpx.codes.UNAUTHORIZED:
                raise TrainingError(
                    f"{coordinator} refused the signature; check both machines' clocks"
                ) from None
            raise TrainingError(
                f"{coordinator} refused the key of {key.public.member}. If another command uses this key,"
                " stop that command; if it was killed, wait a minute"
            ) from None
        except httpx.TransportError as error:
            if "CERTIFICATE_VERIFY_FAILED" in str(error):
                raise TrainingError(f"{coordinator} does not have the certificate of this plan") from None
            if not last_error:
                say(f"Waiting for {coordinator} ({error})")
            last_error = str(error) or type(error).__name__
    raise TrainingError(f"failed to reach {coordinator} within {seconds:g} seconds: {last_error}")


def _attempts(seconds: float) -> Iterator[None]:
    """Yields at least once, and then with growing pauses until the time is over."""
    deadline = time.monotonic() + seconds
    pause = 0.1
    yield
    while time.monotonic() < deadline:
        time.sleep(pause)
        pause = min(1.5 * pause, _MAX_PAUSE_SECONDS)
        yield
