// Debian's registry of images, over a directory of this machine. Plain HTTP on loopback, which engines accept there.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createService, type Service } from './service-process.ts';

export interface RegistryPlan {
  /** A command prefix, to run the registry in another network namespace. */
  readonly inside?: readonly string[];
  readonly port: number;
  readonly storage: string;
  /** For its configuration and log. */
  readonly directory: string;
  /** Several may serve one storage, if none of them writes. */
  readonly isReadOnly: boolean;
  /** Default 127.0.0.1. Others reach it at an address of its machine. */
  readonly host?: string;
  /** The allowed users, in `htpasswd` format. By default everybody is allowed. */
  readonly users?: string;
}

export function createRegistry(plan: RegistryPlan): Service {
  const { host = '127.0.0.1', port, users } = plan;
  const configFile = join(plan.directory, `registry-${port}.json`);
  const usersFile = join(plan.directory, `registry-${port}.users`);
  if (users !== undefined) writeFileSync(usersFile, users);
  // JSON is YAML.
  const config = {
    version: 0.1,
    log: { level: 'info', accesslog: { disabled: true } },
    storage: {
      filesystem: { rootdirectory: plan.storage },
      maintenance: {
        uploadpurging: { enabled: false },
        readonly: { enabled: plan.isReadOnly },
      },
    },
    http: { addr: `${host}:${port}`, secret: 'of no use here' },
    ...(users !== undefined && { auth: { htpasswd: { realm: 'tests', path: usersFile } } }),
  };
  writeFileSync(configFile, JSON.stringify(config));
  return createService({
    command: [...(plan.inside ?? []), 'docker-registry', 'serve', configFile],
    readyLine: 'listening on',
    logFile: join(plan.directory, `registry-${port}.log`),
  });
}
