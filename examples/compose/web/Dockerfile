FROM docker.io/library/debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3-psycopg2 python3-redis \
  && rm -rf /var/lib/apt/lists/* && install -d -o 65534 /uploads
COPY app.py worker.py /
USER 65534
CMD ["python3", "/app.py"]
