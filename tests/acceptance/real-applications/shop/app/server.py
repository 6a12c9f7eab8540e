"""Serves Django, and greets each WebSocket."""

from django.core.asgi import get_asgi_application

django = get_asgi_application()


async def application(scope: dict, receive, send) -> None:
    if scope["type"] != "websocket":
        return await django(scope, receive, send)
    for message in {"type": "websocket.accept"}, {"type": "websocket.send", "text": "hello"}:
        await send(message)
