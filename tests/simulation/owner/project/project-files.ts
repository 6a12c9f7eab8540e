// The versions of the owner's Compose project: a database with a volume, a built web service, and perhaps an agent.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { appOfPod, MOUNT_PATH, NAMESPACE } from '../applications.ts';

export const CLAIM = 'data';
export const RENAMED_FILE = 'renamed.yaml';
const SERVICES = ['db', 'web', 'agent'] as const;

/** The keys of each service that say what it runs. */
export interface ProjectPrograms {
  /** It stores its data below `MOUNT_PATH`. */
  readonly db: object;
  readonly crashingDb: object;
  /** It takes five seconds to become ready. */
  readonly web: object;
  readonly agent: object;
  /** That of `web`. */
  readonly dockerfile: (version: number, crashes: boolean) => string;
}

export interface ProjectVersion {
  readonly number: number;
  /** The service that keeps exiting in this version. */
  readonly broken: string | undefined;
  /** The goal that the file states. */
  readonly survive: string | undefined;
}

/** The service's own pods are named `SERVICE-HASH-SUFFIX`, or `SERVICE-SUFFIX` for a DaemonSet. */
export function serviceOfPod(name: string): string | undefined {
  const service = SERVICES.find((known) => known === appOfPod(name));
  return /-(pull|copy|run)-/.test(name) ? undefined : service;
}

/** The label by which a service shows its version, as an annotation of its pods. The database changes only in a broken version. */
export const VERSION_LABEL = 'version';

const ROUTED = {
  'x-skein': { host: 'shop.test', port: 80, tls: false },
  depends_on: { db: { condition: 'service_started', restart: true } },
};

/** `parts` are the words of the sequence's setup. */
export function writeProject(
  { home, programs }: { readonly home: string; readonly programs: ProjectPrograms },
  parts: readonly string[],
  { number, broken, survive }: ProjectVersion,
): void {
  const labels = { [VERSION_LABEL]: String(number) };
  const restart = 'always';
  const db = { restart, volumes: [`${CLAIM}:${MOUNT_PATH}`] };
  const services = {
    db: broken === 'db' ? { ...programs.crashingDb, ...db, labels } : { ...programs.db, ...db },
    web: {
      ...programs.web,
      build: '.',
      restart,
      labels,
      deploy: { replicas: parts.includes('single') ? 1 : 2 },
      ...(parts.includes('routed') && ROUTED),
    },
    ...(parts.includes('agent') && {
      agent: { ...programs.agent, restart, deploy: { mode: 'global' } },
    }),
  };
  const volumes = { [CLAIM]: { 'x-skein': { size: '1Gi' } } };
  writeFileSync(
    join(home, 'compose.yaml'),
    JSON.stringify({ name: NAMESPACE, 'x-skein': { survive }, services, volumes }),
  );
  writeFileSync(join(home, 'Dockerfile'), programs.dockerfile(number, broken === 'web'));
}

/** Writes a second Compose file, in which the database's volume has another name. */
export function writeRenamedVolume(home: string): void {
  const project = JSON.parse(readFileSync(join(home, 'compose.yaml'), 'utf8'));
  project.services.db.volumes = [`renamed:${MOUNT_PATH}`];
  project.volumes = { renamed: project.volumes[CLAIM] };
  writeFileSync(join(home, RENAMED_FILE), JSON.stringify(project));
}
