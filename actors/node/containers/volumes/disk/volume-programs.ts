// Whether this machine has what types of volumes need.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { VOLUME_PACKAGES } from '../volume-packages.ts';
import { mayMount } from './mount-table.ts';

const PLACES = ['/sbin', '/usr/sbin', '/usr/bin'];

/** The types whose program is missing. */
export const unmountableTypes = (): readonly string[] =>
  Object.entries(VOLUME_PACKAGES).flatMap(([type, { program }]) =>
    PLACES.some((place) => existsSync(join(place, program))) ? [] : [type],
  );

/** Why nothing of this type can be mounted here. */
export function refusalOf(type: string): string | undefined {
  if (!mayMount()) return `only a peer that runs as root on Linux mounts volumes of type ${type}`;
  return unmountableTypes().includes(type)
    ? `this machine cannot mount ${type}: install the package ${VOLUME_PACKAGES[type]!.name}`
    : undefined;
}
