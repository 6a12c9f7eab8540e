// Which devices of a node a request accepts, whether they are free or not. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type {
  Device,
  DeviceTaint,
  DeviceToleration,
  DeviceRequestOption,
} from '../../../kinds/resource/device-kinds.ts';
import { compileSelector } from '../../../kinds/resource/device-selector.ts';
import { parseQuantity } from '../../../values/quantity.ts';
import type { OfferedDevice, Pool } from './pools.ts';

/** A reason why a claim cannot be fulfilled that no other device would change. */
export class Unfulfillable extends Error {}

/** Caches selector results for as long as a device is unchanged. */
const answers = new WeakMap<Readonly<Device>, Map<string, boolean | Error>>();

function answerFor(expression: string, { driver, device }: OfferedDevice): boolean {
  const known = answers.getOrInsertComputed(device, () => new Map<string, boolean | Error>());
  const result = known.getOrInsertComputed(expression, () => ask(expression, driver, device));
  if (typeof result === 'boolean') return result;
  throw result;
}

function ask(expression: string, driver: string, device: Readonly<Device>): boolean | Error {
  const selector = compileSelector(expression);
  if ('problem' in selector) return new Error(selector.problem);
  try {
    return selector.matches(driver, device);
  } catch (error) {
    const [firstLine = ''] = (error as Error).message.split('\n', 1);
    return new Error(`CEL runtime error: ${firstLine}`);
  }
}

/** Throws Unfulfillable when a selector cannot be evaluated, such as for a missing attribute. */
function isSelected(
  { selectors = [] }: Pick<DeviceRequestOption, 'selectors'>,
  offered: OfferedDevice,
  whose: string,
): boolean {
  return selectors.every(({ cel }, i) => {
    try {
      return answerFor(cel?.expression ?? '', offered);
    } catch (error) {
      throw new Unfulfillable(`${whose}: selector #${i}: ${(error as Error).message}`);
    }
  });
}

const toleratesTaint = (
  { key = '', operator = 'Equal', value = '', effect = '' }: DeviceToleration,
  taint: DeviceTaint,
): boolean =>
  (effect === '' || effect === taint.effect) &&
  (key === '' || key === taint.key) &&
  (operator === 'Exists' || (operator === 'Equal' && value === (taint.value ?? '')));

const isTolerated = (
  { taints }: OfferedDevice,
  { tolerations = [] }: DeviceRequestOption,
): boolean =>
  taints.every(
    (taint) => taint.effect === 'None' || tolerations.some((one) => toleratesTaint(one, taint)),
  );

/** Devices that share counters with others, or become ready only after the pod is bound, are not supported yet. */
const isWhole = ({ consumesCounters = [], bindingConditions = [] }: Device): boolean =>
  consumesCounters.length === 0 && bindingConditions.length === 0;

const hasCapacity = ({ capacity = {} }: Device, option: DeviceRequestOption): boolean =>
  Object.entries(option.capacity?.requests ?? {}).every(([name, amount]) => {
    const there = Object.hasOwn(capacity, name) ? parseQuantity(capacity[name]!.value) : undefined;
    return (there?.nanos ?? -1n) >= (parseQuantity(amount)?.nanos ?? 0n);
  });

/** `whose` names the request in errors. */
export function candidatesOf(
  option: DeviceRequestOption,
  deviceClass: Stored<'DeviceClass'>,
  pools: readonly Pool[],
  whose: string,
): readonly OfferedDevice[] {
  const broken = pools.find(({ problem }) => problem !== undefined);
  if (option.allocationMode === 'All' && broken !== undefined) {
    throw new Unfulfillable(`${whose} asks for all devices, but ${broken.problem}`);
  }
  return pools
    .filter(({ problem }) => problem === undefined)
    .flatMap(({ devices }) => devices)
    .filter(
      (offered) =>
        isSelected(deviceClass.spec ?? {}, offered, `class ${deviceClass.metadata.name}`) &&
        isSelected(option, offered, whose) &&
        isWhole(offered.device) &&
        hasCapacity(offered.device, option) &&
        isTolerated(offered, option),
    );
}
