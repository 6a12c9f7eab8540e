// Validates an APIService: name, priorities, and the Service that it names.

import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause } from '../rules/field-rules.ts';
import { label1035Problems, portProblems, subdomainProblems } from '../../values/name-rules.ts';
import type { APIService } from './api-service-fields.ts';

type Errors = readonly FieldError[];
type Spec = NonNullable<APIService['spec']>;

const GROUP_PRIORITY_LIMIT = 20_000;
const VERSION_PRIORITY_LIMIT = 1_000;

export function validateApiService({ metadata, spec }: Readonly<APIService>): Errors {
  if (spec === undefined) return [required('spec')];
  const { group = '', version = '', groupPriorityMinimum, versionPriority } = spec;
  const name = `${version}.${group}`;
  const misnamed = `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(name)}`;
  const legacy = 'only v1 may have an empty group and it better be legacy kube';
  return [
    ...(metadata?.name === name ? [] : [invalid('metadata.name', metadata?.name, misnamed)]),
    ...(group === '' && version !== 'v1' ? [required('spec.group', legacy)] : []),
    ...(group === '' ? [] : invalidBecause('spec.group', group, subdomainProblems(group))),
    ...invalidBecause('spec.version', version, label1035Problems(version)),
    ...priority('groupPriorityMinimum', groupPriorityMinimum, GROUP_PRIORITY_LIMIT),
    ...priority('versionPriority', versionPriority, VERSION_PRIORITY_LIMIT),
    ...(spec.service === undefined ? validateLocal(spec) : validateRemote(spec, spec.service)),
  ];
}

const priority = (field: string, value: number, limit: number): Errors =>
  value > 0 && value <= limit
    ? []
    : [invalid(`spec.${field}`, value, `must be positive and less than ${limit}`)];

const validateLocal = ({ caBundle = '', insecureSkipTLSVerify = false }: Spec): Errors => [
  ...(caBundle === ''
    ? []
    : [invalid('spec.caBundle', caBundle, 'local APIServices may not have a caBundle')]),
  ...(insecureSkipTLSVerify
    ? [
        invalid(
          'spec.insecureSkipTLSVerify',
          true,
          'local APIServices may not have insecureSkipTLSVerify',
        ),
      ]
    : []),
];

function validateRemote(spec: Spec, service: NonNullable<Spec['service']>): Errors {
  const { namespace = '', name = '', port = 0 } = service;
  const isBoth = spec.insecureSkipTLSVerify === true && (spec.caBundle ?? '') !== '';
  return [
    ...(namespace === '' ? [required('spec.service.namespace')] : []),
    ...(name === '' ? [required('spec.service.name')] : []),
    ...invalidBecause(
      'spec.service.port',
      port,
      portProblems(port).map((problem) => `port is not valid: ${problem}`),
    ),
    ...(isBoth
      ? [invalid('spec.insecureSkipTLSVerify', true, 'may not be true if caBundle is present')]
      : []),
  ];
}
