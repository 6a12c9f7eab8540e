// Derives actors/zone/ingress/gateway/definitions.generated.ts from the published definitions of the Gateway API.
// Usage: node scripts/derive-gateway.mjs DIRECTORY > actors/zone/ingress/gateway/definitions.generated.ts
//
// DIRECTORY is config/crd/standard of the Go module sigs.k8s.io/gateway-api. Descriptions, and versions that are not
// served, are left out.

import { join } from 'node:path';
import { definitionText } from './definition-text.mjs';

const PLURALS = [
  'gatewayclasses',
  'gateways',
  'httproutes',
  'grpcroutes',
  'tlsroutes',
  'tcproutes',
  'referencegrants',
];

const texts = PLURALS.map((plural) =>
  definitionText(join(process.argv[2], `gateway.networking.k8s.io_${plural}.yaml`)),
);

process.stdout
  .write(`// The Gateway API's CustomResourceDefinitions that every zone installs, derived from the published ones.
// Written by scripts/derive-gateway.mjs. Do not edit.

/** A CustomResourceDefinition each, as JSON. */
export const GATEWAY_DEFINITIONS: readonly string[] = [
${texts.map((text) => `  ${JSON.stringify(text)},\n`).join('')}];
`);
