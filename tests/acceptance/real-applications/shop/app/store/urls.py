import os
import time

from django.http import HttpRequest, HttpResponse
from django.urls import path

from store.models import Receipt
from store.tasks import measure


def home(request: HttpRequest) -> HttpResponse:
    return HttpResponse(f"release one has {Receipt.objects.count()} receipts")


def receipt(request: HttpRequest, name: str) -> HttpResponse:
    if request.method != "POST":
        with open(f"/media/{name}") as file:
            return HttpResponse(f"{Receipt.objects.get(name=name).size} {file.read(100)}")
    with open(f"/media/{name}", "wb", buffering=0) as file:
        file.write(request.body)
        os.fsync(file.fileno())
    Receipt.objects.create(name=name)
    measure.delay(name)
    return HttpResponse(status=201)


def slow(request: HttpRequest, seconds: int) -> HttpResponse:
    time.sleep(seconds)
    return HttpResponse("finished")


urlpatterns = [path("", home), path("receipts/<slug:name>", receipt), path("slow/<int:seconds>", slow)]
