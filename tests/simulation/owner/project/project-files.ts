// The versions of the owner's Compose project: a database with a volume, a built web service, and perhaps an agent.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MOUNT_PATH, NAMESPACE } from '../applications.ts';
import type { SimulatedRegistry } from '../operations/simulated-registry.ts';

export const CLAIM = 'data';
export const SERVICES = ['db', 'web', 'agent'] as const;

const WORKING = 'simulate polite';
const CRASHING = 'simulate exit=1 after=10';
const HEALTH_CHECK = {
  test: ['CMD', 'warm-up', '5000'],
  start_period: '30s',
  start_interval: '2s',
};

export interface ProjectVersion {
  readonly number: number;
  /** The service that keeps exiting in this version. */
  readonly broken: string | undefined;
  /** The goal that the file states. */
  readonly survive: string | undefined;
}

export function publishImages(registry: SimulatedRegistry): void {
  registry.publish('registry.test/working:1', { Cmd: WORKING.split(' ') });
  registry.publish('registry.test/crashing:1', { Cmd: CRASHING.split(' ') });
}

/** The label by which a service shows its version, as an annotation of its pods. The database changes only in a broken version. */
export const VERSION_LABEL = 'version';

/** `parts` are the words of the sequence's setup. */
export function writeProject(
  home: string,
  parts: readonly string[],
  { number, broken, survive }: ProjectVersion,
): void {
  const labels = { [VERSION_LABEL]: String(number) };
  const restart = 'always';
  const db = { image: 'registry.test/working:1', restart, volumes: [`${CLAIM}:${MOUNT_PATH}`] };
  const services = {
    db: broken === 'db' ? { ...db, image: 'registry.test/crashing:1', labels } : db,
    web: {
      build: '.',
      healthcheck: HEALTH_CHECK,
      restart,
      labels,
      deploy: { replicas: parts.includes('single') ? 1 : 2 },
    },
    ...(parts.includes('agent') && {
      agent: { image: 'registry.test/working:1', restart, deploy: { mode: 'global' } },
    }),
  };
  const volumes = { [CLAIM]: { 'x-skein': { size: '1Gi' } } };
  writeFileSync(
    join(home, 'compose.yaml'),
    JSON.stringify({ name: NAMESPACE, 'x-skein': { survive }, services, volumes }),
  );
  writeFileSync(
    join(home, 'Dockerfile'),
    `# ${number}\nCMD ${broken === 'web' ? CRASHING : WORKING}\n`,
  );
}
