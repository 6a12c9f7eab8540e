from django.db import models


class Receipt(models.Model):
    name = models.TextField(primary_key=True)
    size = models.IntegerField(null=True)
