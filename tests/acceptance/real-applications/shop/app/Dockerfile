ARG REGISTRY
FROM ${REGISTRY}/django:3
RUN chown nobody /media
WORKDIR /app
COPY . .
ENV DJANGO_SETTINGS_MODULE=settings
USER nobody
