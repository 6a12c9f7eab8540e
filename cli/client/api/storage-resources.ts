// The API resources for volumes, protection and backups.

import type { SendJson } from './collection.ts';

export const storageResources = (_send: SendJson) => ({});
