// Validates the spec of a PriorityLevelConfiguration: type, shares and queues.

import type {
  LimitResponse,
  PriorityLevelConfiguration,
  QueuingConfiguration,
} from 'kubernetes-types/flowcontrol/v1.d.ts';
import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { sameValue, within } from '../rules/field-rules.ts';
import { MANDATORY_LEVELS } from './built-in-levels.ts';

type Errors = readonly FieldError[];
type Spec = NonNullable<PriorityLevelConfiguration['spec']>;

const QUEUES_LIMIT = 10_000_000;
/**
 * Kubernetes' shuffle sharding derives a flow's queues from a hash with this many bits, and refuses hand sizes that
 * need more.
 */
const HASH_BITS = 60;

export function validatePriorityLevel({
  metadata,
  spec,
}: Readonly<PriorityLevelConfiguration>): Errors {
  if (spec === undefined) return [];
  const name = metadata?.name ?? '';
  const isMisnamed = (name === 'exempt') !== (spec.type === 'Exempt');
  return [
    ...(isMisnamed
      ? [invalid('spec.type', spec.type, "must be 'Exempt' if and only if `name` is 'exempt'")]
      : []),
    ...validateType(spec),
    ...validateFixed(name, spec),
  ];
}

function validateType({ type, exempt, limited }: Spec): Errors {
  if (type === 'Exempt') {
    const path = 'spec.exempt';
    return [
      ...(limited === undefined
        ? []
        : [forbidden('spec.limited', 'must be nil if the type is not Limited')]),
      ...natural(`${path}.nominalConcurrencyShares`, exempt?.nominalConcurrencyShares),
      ...within(`${path}.lendablePercent`, exempt?.lendablePercent, 0, 100),
    ];
  }
  if (type !== 'Limited') return [notSupported('spec.type', type, ['Exempt', 'Limited'])];
  const path = 'spec.limited';
  if (limited === undefined) return [required(path, 'must not be empty when type is Limited')];
  return [
    ...(exempt === undefined
      ? []
      : [forbidden('spec.exempt', 'must be nil if the type is Limited')]),
    ...natural(`${path}.nominalConcurrencyShares`, limited.nominalConcurrencyShares),
    ...validateResponse(limited.limitResponse, `${path}.limitResponse`),
    ...within(`${path}.lendablePercent`, limited.lendablePercent, 0, 100),
    ...natural(`${path}.borrowingLimitPercent`, limited.borrowingLimitPercent, 'if specified, '),
  ];
}

const natural = (path: string, value: number | undefined, when = ''): Errors =>
  value === undefined || value >= 0
    ? []
    : [invalid(path, value, `${when}must be a non-negative integer`)];

function validateResponse(response: LimitResponse | undefined, path: string): Errors {
  if (response === undefined) return [];
  const { type, queuing } = response;
  const at = `${path}.queuing`;
  switch (type) {
    case 'Reject':
      return queuing === undefined
        ? []
        : [forbidden(at, 'must be nil if limited.limitResponse.type is not Limited')];
    case 'Queue':
      return queuing === undefined
        ? [required(at, 'must not be empty if limited.limitResponse.type is Limited')]
        : validateQueuing(queuing, at);
    default:
      return [notSupported(`${path}.type`, type, ['Queue', 'Reject'])];
  }
}

const positive = (path: string, value: number): Errors =>
  value > 0 ? [] : [invalid(path, value, 'must be positive')];

function validateQueuing(queuing: QueuingConfiguration, path: string): Errors {
  const { queues = 0, handSize = 0, queueLengthLimit = 0 } = queuing;
  const hand = `${path}.handSize`;
  const bits = Math.ceil(Math.log2(queues) * handSize);
  return [
    ...positive(`${path}.queueLengthLimit`, queueLengthLimit),
    ...(queues > QUEUES_LIMIT
      ? [invalid(`${path}.queues`, queues, `must not be greater than ${QUEUES_LIMIT}`)]
      : positive(`${path}.queues`, queues)),
    ...(handSize <= 0
      ? positive(hand, handSize)
      : handSize > queues
        ? [invalid(hand, handSize, `should not be greater than queues (${queues})`)]
        : bits > HASH_BITS
          ? [
              invalid(
                hand,
                handSize,
                `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${HASH_BITS}`,
              ),
            ]
          : []),
  ];
}

function validateFixed(name: string, spec: Spec): Errors {
  const fixed = MANDATORY_LEVELS.find((one) => one.metadata?.name === name)?.spec;
  if (fixed === undefined) return [];
  if (name !== 'exempt') {
    const why = `spec of '${name}' must equal the fixed value`;
    return sameValue(spec, fixed) ? [] : [invalid('spec', spec, why)];
  }
  const { exempt: _free, ...rest } = spec;
  const why = `spec of '${name}' except the 'spec.exempt' field must equal the fixed value`;
  return sameValue(rest, { type: fixed.type }) ? [] : [invalid('spec', spec, why)];
}
