// The files that every container gets without a volume: /etc/hosts and the termination message.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Mount } from '../driver/container-config.ts';
import type { ContainerDriver, PodAddresses } from '../driver/container-driver.ts';
import { addressesOf } from '../driver/container-driver.ts';
import type { PodNode } from './container-plan.ts';
import { hostsFile } from './hosts-file.ts';
import type { PodFiles } from './pod-files.ts';
import { terminationFile } from '../pod/termination-message.ts';

interface Mounting {
  readonly pod: Stored<'Pod'>;
  readonly driver: ContainerDriver;
  readonly node: PodNode;
  readonly files?: PodFiles | undefined;
}

const HOSTS = '/etc/hosts';
const TERMINATION_LOG = '/dev/termination-log';

/** Skips a file when the container mounts a volume at the same path. */
export async function managedMounts(
  { pod, driver, node, files }: Mounting,
  container: Container,
  attempt: number,
  sandbox: PodAddresses,
): Promise<Result<readonly Mount[]>> {
  if (files === undefined) return ok([]);
  const uid = pod.metadata.uid;
  const mounts: Mount[] = [];
  const add = async (
    containerPath: string,
    name: string,
    text: string,
    isShared: boolean,
  ): Promise<Result<unknown>> => {
    const isTaken = container.volumeMounts?.some(({ mountPath }) => mountPath === containerPath);
    if (isTaken === true) return ok(undefined);
    const written = await files.write(uid, name, text, isShared);
    if (written.ok) {
      mounts.push({ hostPath: written.value, containerPath, isReadOnly: false, isOwned: true });
    }
    return written;
  };
  // Containers that run as host processes see the machine's own /etc/hosts.
  if (driver.images !== undefined) {
    const isNodes = pod.spec?.hostNetwork === true;
    const text = hostsFile(
      pod,
      addressesOf(sandbox),
      node,
      isNodes ? await files.nodeHosts() : undefined,
    );
    const hosts = await add(HOSTS, 'hosts', text, false);
    if (!hosts.ok) return hosts;
  }
  const path = container.terminationMessagePath ?? TERMINATION_LOG;
  const log = await add(path, terminationFile(container.name, attempt), '', true);
  return log.ok ? ok(mounts) : log;
}
