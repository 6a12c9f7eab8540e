// Derives actors/zone/storage/snapshots/definitions.generated.ts from the published definitions of volume snapshots.
// Usage: node scripts/derive-snapshots.mjs DIRECTORY > actors/zone/storage/snapshots/definitions.generated.ts
//
// DIRECTORY is config/crd of the Go module github.com/kubernetes-csi/external-snapshotter/client/v8.

import { join } from 'node:path';
import { definitionText } from './definition-text.mjs';

const PLURALS = ['volumesnapshotclasses', 'volumesnapshotcontents', 'volumesnapshots'];

const texts = PLURALS.map((plural) =>
  definitionText(join(process.argv[2], `snapshot.storage.k8s.io_${plural}.yaml`)),
);

process.stdout
  .write(`// The volume snapshot CustomResourceDefinitions that every zone installs, derived from the published ones.
// Written by scripts/derive-snapshots.mjs. Do not edit.

/** A CustomResourceDefinition each, as JSON. */
export const SNAPSHOT_DEFINITIONS: readonly string[] = [
${texts.map((text) => `  ${JSON.stringify(text)},\n`).join('')}];
`);
