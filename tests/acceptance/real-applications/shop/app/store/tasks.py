import os

from celery import Celery

celery = Celery(broker="redis://queue")


@celery.task(acks_late=True, autoretry_for=(Exception,), default_retry_delay=2, max_retries=None)
def measure(name: str) -> None:
    from store.models import Receipt

    Receipt.objects.filter(name=name).update(size=os.path.getsize(f"/media/{name}"))
