// Compose projects with a proxy that reads its routes from Docker.

import type { Application, LocalContent } from '../../../../cli/compose/translate/context.ts';
import { translate } from '../translation.ts';

export const SOCKET = '/var/run/docker.sock:/var/run/docker.sock:ro';
export const USER = 'admin:{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=';
export const PORTS = ['80:80', '443:443', '127.0.0.1:8081:8081'];
export const TRAEFIK = {
  image: 'traefik:v3',
  command: [
    '--providers.docker',
    '--entryPoints.web.address=:80',
    '--entryPoints.secure.address=:443',
    '--entryPoints.inner.address=:8081',
  ],
  ports: PORTS,
  volumes: [SOCKET, 'certificates:/acme'],
};

export type Contents = Readonly<Record<string, LocalContent>>;

export const projectWith = (
  services: object,
  contents: Contents = {},
  isReplaced = true,
): Application =>
  translate(
    JSON.stringify(
      {
        services,
        volumes: { certificates: {} },
        ...(isReplaced && { 'x-skein': { replace_proxy: true } }),
      },
      undefined,
      1,
    ),
    contents,
  );

export const prefixed = (labels: Readonly<Record<string, string>>): object =>
  Object.fromEntries(Object.entries(labels).map(([key, value]) => [`traefik.http.${key}`, value]));

export const web = (labels: Readonly<Record<string, string>>): object => ({
  image: 'web',
  expose: [80],
  labels: prefixed({ 'routers.web.rule': 'Host(`a.test`)', 'routers.web.tls': 'true', ...labels }),
});
