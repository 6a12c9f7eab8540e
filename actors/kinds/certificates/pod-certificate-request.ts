// PodCertificateRequest: a node asks a signer for the certificate of one of its pods.

import { column, nameColumn } from '../columns.ts';
import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { invalid, invalidWithout, required, tooLong } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { requiredName, unchanged } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { PodCertificateRequest } from './certificate-kinds.ts';
import { answerOf, validateAnswer } from './pod-certificate-answer.ts';
import { requestedKey } from './requested-key.ts';
import {
  longestLifetimeSeconds,
  SHORTEST_LIFETIME_SECONDS,
  DEFAULT_LIFETIME_SECONDS,
  validateSignerName,
  validateSignerNotes,
} from './signer-rules.ts';

type Errors = readonly FieldError[];

const UID_LIMIT = 128;
const REQUEST_LIMIT_BYTES = 10 * 1_024;

const said =
  (field: 'podName' | 'serviceAccountName' | 'nodeName' | 'signerName') =>
  ({ spec }: Readonly<PodCertificateRequest>): string =>
    spec?.[field] ?? '';

export const podCertificateRequestKind: KindDefinition<'PodCertificateRequest'> = {
  names: {
    kind: 'PodCertificateRequest',
    group: 'certificates.k8s.io',
    version: 'v1',
    plural: 'podcertificaterequests',
    singular: 'podcertificaterequest',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: 'certificates.v1.PodCertificateRequest',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('PodName', 'The pod that the certificate is for.', said('podName')),
    column('ServiceAccountName', 'The ServiceAccount of the pod.', said('serviceAccountName')),
    column('NodeName', 'The requesting node.', said('nodeName')),
    column('SignerName', 'The requested signer.', said('signerName')),
    column('State', 'The status of the request.', (one) => answerOf(one)?.type ?? 'Pending'),
  ],
  selectableFields: {
    'spec.signerName': said('signerName'),
    'spec.podName': said('podName'),
    'spec.nodeName': said('nodeName'),
  },
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => {
      if (spec !== undefined) spec.maxExpirationSeconds ??= DEFAULT_LIFETIME_SECONDS;
    },
    validate: validateRequest,
    validateUpdate: (next, old) => unchanged('spec', next.spec, old.spec),
    validateStatus: validateAnswer,
    keptByStatus: CLIENT_METADATA,
    hasStatus: true,
    countsGenerations: false,
  },
};

function validateRequest({ spec }: Readonly<PodCertificateRequest>): Errors {
  if (spec === undefined) return [required('spec')];
  const { signerName, maxExpirationSeconds: seconds = DEFAULT_LIFETIME_SECONDS } = spec;
  const longest = longestLifetimeSeconds(signerName);
  const range = `must be in the range [${SHORTEST_LIFETIME_SECONDS}, ${longest}]`;
  return [
    ...validateSignerName(signerName, 'spec.signerName'),
    ...validateSignerNotes(spec.unverifiedUserAnnotations, 'spec.unverifiedUserAnnotations'),
    ...(['pod', 'serviceAccount', 'node'] as const).flatMap((whose) => [
      ...requiredName(`spec.${whose}Name`, spec[`${whose}Name`], subdomainProblems),
      ...validateUid(`spec.${whose}UID`, spec[`${whose}UID`]),
    ]),
    ...(seconds < SHORTEST_LIFETIME_SECONDS || seconds > longest
      ? [invalid('spec.maxExpirationSeconds', seconds, range)]
      : []),
    ...validateKey('spec.stubPKCS10Request', spec.stubPKCS10Request),
  ];
}

function validateUid(path: string, uid = ''): Errors {
  if (uid === '') return [invalid(path, uid, 'must not be empty')];
  return uid.length > UID_LIMIT ? [tooLong(path, UID_LIMIT)] : [];
}

function validateKey(path: string, request = ''): Errors {
  if (Buffer.byteLength(request, 'base64') > REQUEST_LIMIT_BYTES) {
    return [tooLong(path, REQUEST_LIMIT_BYTES)];
  }
  const key = requestedKey(request);
  return typeof key === 'string' ? [invalidWithout(path, key)] : [];
}
