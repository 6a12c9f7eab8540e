// A container's requests and limits in the downward API, such as `limits.memory`, in units of a divisor. Pure.

import type { Container, ResourceFieldSelector } from 'kubernetes-types/core/v1.d.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { parseQuantity } from '../../../values/quantity.ts';
import { specOf } from '../pod/pod-state.ts';

/** The node's allocatable resources, which replace missing limits. */
export type Allocatable = Readonly<Record<string, string>>;

const FIELDS = /^(requests|limits)\.(cpu|memory|ephemeral-storage|hugepages-.+)$/;

/**
 * The amount, rounded up to whole divisors. `container` is the container whose variable is resolved; a downward API
 * file must name a container. Without a limit, the node's allocatable amount is returned. Errors: invalid.
 */
export function resourceField(
  pod: Stored<'Pod'>,
  selector: ResourceFieldSelector,
  container: Container | undefined,
  allocatable: Allocatable,
): Result<string> {
  const { containerName = '', resource, divisor = '1' } = selector;
  const subject = containerName === '' ? container : specOf(pod, containerName);
  if (subject === undefined) return invalid(`container "${containerName}" is not in the pod`);
  const [, kind, name] = FIELDS.exec(resource) ?? [];
  if (name === undefined)
    return invalid(`resource "${resource}" is not supported by the downward API`);
  const amount = amountOf(subject, kind as 'requests' | 'limits', name, allocatable);
  const unit = parseQuantity(divisor)?.nanos ?? 0n;
  // CPU is rounded to thousandths of a core, everything else to whole units, before the division.
  const grain = name === 'cpu' ? 1_000_000n : 1_000_000_000n;
  const value = roundedUp(parseQuantity(amount)?.nanos ?? 0n, grain);
  const by = unit <= 0n ? 1_000_000_000n / grain : roundedUp(unit, grain);
  return ok(String(roundedUp(value, by)));
}

function amountOf(
  { resources }: Container,
  kind: 'requests' | 'limits',
  name: string,
  allocatable: Allocatable,
): string {
  const limit = resources?.limits?.[name];
  if (kind === 'requests') return resources?.requests?.[name] ?? limit ?? '0';
  const isSet = (parseQuantity(limit ?? '0')?.nanos ?? 0n) > 0n;
  return isSet ? limit! : (allocatable[name] ?? '0');
}

const roundedUp = (amount: bigint, by: bigint): bigint => (amount + by - 1n) / by;

const invalid = (message: string): Result<never> => failedWith('invalid', message);
