// Provides the current etcd release, which Skein is compared with, and a client to drive it.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { buildEtcd, ETCD_VERSION, etcdProgram } from '../../upstream/built-programs.ts';

export interface EtcdPrograms {
  readonly server: string;
  /** Drives the members, as one Go program with their own client. */
  readonly client: string;
  readonly version: string;
}

/** `source` is the client's source, below `tests/bench/`. If the programs are unavailable, returns the reason. */
export async function prepareEtcd(source: string): Promise<EtcdPrograms | string> {
  const path = resolve('tests/bench', source);
  const hash = createHash('sha256').update(readFileSync(path)).digest('hex').slice(0, 12);
  const name = `${basename(path, '.go')}-${hash}`;
  try {
    await buildEtcd({ name, source: path });
    return { server: etcdProgram('etcd'), client: etcdProgram(name), version: ETCD_VERSION };
  } catch (error) {
    return `it cannot be built: ${(error as Error).message}`;
  }
}
