// Checks whether the engine supports the optional features that a pod needs. Older engines would silently ignore them.

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ContainerConfig } from '../driver/container-config.ts';
import type { PodConfig } from '../driver/pod-config.ts';
import type { CriClient } from './cri-client.ts';

/** Errors: unsupported, with the manifest's field that this engine does not support. */
export async function checkRequiredFeatures(
  { call }: Pick<CriClient, 'call'>,
  { namespaces, security, runtimeHandler }: PodConfig,
): Promise<Result<void>> {
  const hasOwnUsers = namespaces?.users === 'pod';
  const hasOnlyNamedGroups = security?.hasOnlyNamedGroups === true;
  if (!hasOwnUsers && !hasOnlyNamedGroups) return ok(undefined);
  const response = await call('Status', {});
  if (!response.ok) return response;
  const { features, runtimeHandlers } = response.value;
  const handler = runtimeHandlers.find(({ name }) => name === handlerName(runtimeHandler));
  if (hasOwnUsers && handler?.features?.userNamespaces !== true) {
    return refuse('spec.hostUsers: false', 'does not support user namespaces for pods');
  }
  if (hasOnlyNamedGroups && features?.supplementalGroupsPolicy !== true) {
    const field = 'spec.securityContext.supplementalGroupsPolicy: Strict';
    return refuse(field, 'cannot ignore the groups that the image defines');
  }
  return ok(undefined);
}

/** Checks whether a container can have devices. Errors: unsupported. */
export async function checkDeviceSupport(
  { call }: Pick<CriClient, 'call'>,
  { devices = [] }: Pick<ContainerConfig, 'devices'>,
): Promise<Result<void>> {
  if (devices.length === 0) return ok(undefined);
  const version = await call('Version', {});
  if (!version.ok) return version;
  const { runtimeName, runtimeVersion } = version.value;
  if (runtimeName === 'containerd' && /^v?1\.[0-6]\./.test(runtimeVersion)) {
    return refuse('resources.claims', 'is too old for CDI devices: use containerd 1.7 or later');
  }
  const response = await call('Status', { verbose: true });
  if (!response.ok) return response;
  return /"enableCDI":\s*false/.test(response.value.info['config'] ?? '')
    ? refuse(
        'resources.claims',
        'has CDI devices disabled: set `enable_cdi = true` in its configuration',
      )
    : ok(undefined);
}

/** `cri` only selects this driver and is no handler of the engine. An empty name stands for the engine's default. */
export const handlerName = (runtimeHandler: string | undefined): string =>
  runtimeHandler === undefined || runtimeHandler === 'cri' ? '' : runtimeHandler;

const refuse = (field: string, why: string): Result<never> =>
  failed(new SkeinError('unsupported', `${field}: this container engine ${why}`));
