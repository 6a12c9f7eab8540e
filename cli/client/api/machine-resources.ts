// The API resources for the maintenance of machines, upgrades and scheduling settings.

import type { SendJson } from './collection.ts';

export const machineResources = (_send: SendJson) => ({});
