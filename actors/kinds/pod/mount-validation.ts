// Validates a container's volume mounts and volume devices.

import type { Container, Volume, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, invalid, notFound, required, type FieldError } from '../rules/field-errors.ts';
import { oneOf } from '../rules/field-rules.ts';
import { validateDescending, validateNoBacksteps } from './path-validation.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];

/** The volumes of a pod, by name. */
export type Volumes = ReadonlyMap<string, Volume>;

export const volumesOf = (volumes: readonly Volume[] | undefined): Volumes =>
  new Map((volumes ?? []).map((volume) => [volume.name, volume]));

const PROPAGATIONS = ['Bidirectional', 'HostToContainer', 'None'];

export function validateMounts(
  container: Readonly<Container>,
  volumes: Volumes,
  path: string,
): Errors {
  const errors: FieldError[] = [];
  const paths = new Set<string>();
  const deviceNames = new Set(container.volumeDevices?.map(({ name }) => name));
  const devicePaths = new Set(container.volumeDevices?.map(({ devicePath }) => devicePath));
  const isPrivileged = container.securityContext?.privileged === true;
  for (const [i, mount] of (container.volumeMounts ?? []).entries()) {
    const { name, mountPath, mountPropagation } = mount;
    const at = `${path}[${i}]`;
    errors.push(...oneOf(`${at}.mountPropagation`, mountPropagation, PROPAGATIONS));
    if (mountPropagation === 'Bidirectional' && !isPrivileged) {
      const detail = 'Bidirectional mount propagation is available only to privileged containers';
      errors.push(forbidden(`${at}.mountPropagation`, detail));
    }
    if (name === '') errors.push(required(`${at}.name`));
    else if (!volumes.has(name)) errors.push(notFound(`${at}.name`, name));
    if (mountPath === '') errors.push(required(`${at}.mountPath`));
    else if (paths.has(mountPath)) {
      errors.push(invalid(`${at}.mountPath`, mountPath, 'must be unique'));
    }
    paths.add(mountPath);
    if (deviceNames.has(name)) {
      errors.push(invalid(`${at}.name`, name, 'must not already exist in volumeDevices'));
    }
    if (devicePaths.has(mountPath)) {
      const detail = 'must not already exist as a path in volumeDevices';
      errors.push(invalid(`${at}.mountPath`, mountPath, detail));
    }
    errors.push(...validateSubPath(mount, at), ...validateReadOnly(mount, at));
  }
  return errors;
}

function validateSubPath({ subPath = '', subPathExpr = '' }: VolumeMount, path: string): Errors {
  const errors = [
    ...validateDescending(`${path}.subPath`, subPath),
    ...validateDescending(`${path}.subPathExpr`, subPathExpr),
  ];
  if (subPath === '' || subPathExpr === '') return errors;
  const detail = 'subPathExpr and subPath are mutually exclusive';
  return [...errors, invalid(`${path}.subPathExpr`, subPathExpr, detail)];
}

/** A mount cannot be recursively read-only unless it is read-only itself. */
function validateReadOnly(
  mount: Readonly<VolumeMount & { recursiveReadOnly?: string }>,
  path: string,
): Errors {
  const { recursiveReadOnly: recursive, readOnly, mountPropagation = 'None' } = mount;
  const at = `${path}.recursiveReadOnly`;
  if (recursive === undefined || recursive === 'Disabled') return [];
  return [
    ...oneOf(at, recursive, ['Disabled', 'Enabled', 'IfPossible']),
    ...(readOnly === true ? [] : [forbidden(at, 'may only be specified when readOnly is true')]),
    ...(mountPropagation === 'None'
      ? []
      : [forbidden(at, 'may only be specified when mountPropagation is None or not specified')]),
  ];
}

export function validateDevices(
  { volumeDevices = [], volumeMounts = [] }: Readonly<Container>,
  volumes: Volumes,
  path: string,
): Errors {
  const names = volumeDevices.map(({ name }) => name);
  const paths = volumeDevices.map(({ devicePath }) => devicePath);
  const mountNames = new Set(volumeMounts.map(({ name }) => name));
  const mountPaths = new Set(volumeMounts.map(({ mountPath }) => mountPath));
  return volumeDevices.flatMap(({ name, devicePath }, i) => {
    const at = `${path}[${i}]`;
    const errors: FieldError[] = [...validateNoBacksteps(`${at}.devicePath`, devicePath)];
    const volume = volumes.get(name);
    if (name === '') errors.push(required(`${at}.name`));
    else if (volume === undefined) errors.push(notFound(`${at}.name`, name));
    else if (volume.persistentVolumeClaim === undefined && volume.ephemeral === undefined) {
      const detail =
        'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode';
      errors.push(invalid(`${at}.name`, name, detail));
    }
    if (devicePath === '') errors.push(required(`${at}.devicePath`));
    if (firstIndex(names, name) !== i) errors.push(invalid(`${at}.name`, name, 'must be unique'));
    if (firstIndex(paths, devicePath) !== i) {
      errors.push(invalid(`${at}.devicePath`, devicePath, 'must be unique'));
    }
    if (mountNames.has(name)) {
      errors.push(invalid(`${at}.name`, name, 'must not already exist in volumeMounts'));
    }
    if (mountPaths.has(devicePath)) {
      const detail = 'must not already exist as a path in volumeMounts';
      errors.push(invalid(`${at}.devicePath`, devicePath, detail));
    }
    return errors;
  });
}
