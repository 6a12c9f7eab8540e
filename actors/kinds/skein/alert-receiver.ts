// AlertReceiver: its names, columns and rules.

import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { findCondition } from '../meta/conditions.ts';
import { invalid, invalidWithout, required, tooMany } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { oneOf } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { AlertReceiverSpec, ReceiverType } from './alert-receiver-fields.ts';
import { SKEIN_GROUP } from './placement.ts';

const TYPES: readonly ReceiverType[] = [
  'webhook',
  'ntfy',
  'slack',
  'email',
  'alertmanager',
  'heartbeat',
];

/** The condition that says whether the last notification reached the receiver. */
export const REACHED = 'Reached';

const ADDRESSES_LIMIT = 20;
/** Matches an e-mail address without characters that could end a header line or begin another address. */
const ADDRESS = /^[^\s@<>,;:"()]+@[^\s@<>,;:"()]+$/;

export const alertReceiverKind: KindDefinition<'AlertReceiver'> = {
  names: {
    kind: 'AlertReceiver',
    group: SKEIN_GROUP,
    version: 'v1',
    plural: 'alertreceivers',
    singular: 'alertreceiver',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: `${SKEIN_GROUP}/v1.AlertReceiver`,
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Type', 'The type of the receiver.', ({ spec }) => spec?.type ?? ''),
    column('Severity', 'The minimum severity of alerts.', ({ spec }) => spec?.severity ?? ''),
    column(
      'Reached',
      'Whether the last delivery succeeded.',
      ({ status }) => findCondition(status?.conditions, REACHED)?.status ?? 'Unknown',
    ),
    ageColumn(),
    wideColumn(
      'Message',
      'Why the last delivery failed.',
      ({ status }) => findCondition(status?.conditions, REACHED)?.message ?? '',
    ),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: (receiver) => {
      (receiver.spec ??= {}).severity ??= 'warning';
    },
    validate: ({ spec }) => validateReceiverSpec(spec ?? {}),
    validateUpdate: () => [],
    hasStatus: true,
    countsGenerations: true,
  },
};

export function validateReceiverSpec(spec: Readonly<AlertReceiverSpec>): readonly FieldError[] {
  const { type, url, secret, severity } = spec;
  const isNamed = secret === undefined || /^[^/\s]+\/[^/\s]+$/.test(secret);
  return [
    ...(type === undefined ? [required('spec.type', `one of ${TYPES.join(', ')}`)] : []),
    ...oneOf('spec.type', type, TYPES),
    ...oneOf('spec.severity', severity, ['warning', 'critical']),
    ...(isNamed ? [] : [invalid('spec.secret', secret, 'must be NAMESPACE/NAME')]),
    ...(url === undefined && secret === undefined
      ? [required('spec.url', 'or specify a Secret that has it in the key `url`')]
      : []),
    ...(url === undefined ? [] : validateUrl(url, type)),
    ...(type === 'email' ? validateEmail(spec) : []),
  ];
}

function validateUrl(text: string, type: ReceiverType | undefined): readonly FieldError[] {
  const path = 'spec.url';
  const problem = receiverUrlProblem(text, type);
  if (problem !== undefined) return [invalidWithout(path, problem)];
  const { username, password } = new URL(text);
  // The URL must not contain credentials, because more users can read an AlertReceiver than a Secret.
  return username === '' && password === ''
    ? []
    : [
        invalidWithout(
          path,
          'must not contain credentials: put `username` and `password` into the Secret',
        ),
      ];
}

/** Why a receiver's URL is invalid. The message does not repeat the URL, which may be secret. */
export function receiverUrlProblem(
  text: string,
  type: ReceiverType | undefined,
): string | undefined {
  const schemes = type === 'email' ? ['smtps:', 'smtp:'] : ['https:', 'http:'];
  const wanted = `must begin with ${schemes.map((scheme) => `${scheme}//`).join(' or ')}`;
  if (!URL.canParse(text)) return `is not a valid URL: it ${wanted}`;
  const { protocol, hostname } = new URL(text);
  return schemes.includes(protocol) && hostname !== '' ? undefined : wanted;
}

function validateEmail({ to = [], from }: Readonly<AlertReceiverSpec>): readonly FieldError[] {
  const checkAddress = (path: string, address: string): readonly FieldError[] =>
    ADDRESS.test(address)
      ? []
      : [invalid(path, address, 'must be an address such as anna@example.org')];
  if (to.length === 0) return [required('spec.to', 'the recipients of the e-mail')];
  if (to.length > ADDRESSES_LIMIT) return [tooMany('spec.to', to.length, ADDRESSES_LIMIT)];
  return [
    ...to.flatMap((address, i) => checkAddress(`spec.to[${i}]`, address)),
    ...(from === undefined ? [] : checkAddress('spec.from', from)),
  ];
}
