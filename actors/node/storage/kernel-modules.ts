// Adapter: names the package that has a kernel module which this machine lacks.

import { existsSync, readFileSync } from 'node:fs';
import { release } from 'node:os';
import { missingModuleRemedy } from '../../objects/storage/volume-packages.ts';

const SYSTEM = '/etc/os-release';

export const moduleRemedyHere = (module: 'drbd' | 'btrfs'): string =>
  missingModuleRemedy(
    module,
    existsSync(SYSTEM) ? readFileSync(SYSTEM, 'utf8') : '',
    release(),
    process.arch,
  );
