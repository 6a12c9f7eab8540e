// Checks that this machine has the helper programs that each volume type needs.

import { existsSync } from 'node:fs';
import { unmountableTypes, VOLUME_PACKAGES } from '../../../../objects/storage/volume-packages.ts';
import { mayMount } from './mount-table.ts';

/** Why this machine cannot mount volumes of this type; undefined if it can. */
export function refusalOf(type: string): string | undefined {
  if (!mayMount()) return `only a peer that runs as root on Linux mounts volumes of type ${type}`;
  return unmountableTypes(existsSync).includes(type)
    ? `this machine cannot mount ${type}: install the package ${VOLUME_PACKAGES[type]!.name}`
    : undefined;
}
