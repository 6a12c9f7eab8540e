// The pools of devices that a node can use, from the slices that drivers publish. Pure.
//
// A pool consists of all slices of its newest generation. While some of them are missing, none of its devices is
// allocated.

import type { Stored } from '../../../kinds/kinds.ts';
import { matchesNodeSelector, type Selectable } from '../../../kinds/pod/node-affinity.ts';
import { deviceKey } from '../../../kinds/resource/claim-status-validation.ts';
import type { Device, DeviceReach, DeviceTaint } from '../../../kinds/resource/device-kinds.ts';

/** A device that can be used on the node in question. */
export interface OfferedDevice {
  readonly key: string;
  readonly driver: string;
  readonly pool: string;
  readonly device: Readonly<Device>;
  /** The device's own taints, and those of DeviceTaintRules. */
  readonly taints: readonly DeviceTaint[];
  /** The fields that determine on which nodes the device can be used. */
  readonly reach: Readonly<DeviceReach>;
}

export interface Pool {
  /** DRIVER/POOL. */
  readonly name: string;
  readonly devices: readonly OfferedDevice[];
  /** Why no device of the pool can be allocated now. */
  readonly problem: string | undefined;
}

type Slice = Stored<'ResourceSlice'>;
type Rule = Stored<'DeviceTaintRule'>;

const isWithinReach = (
  { nodeName, nodeSelector, allNodes }: DeviceReach,
  node: Selectable,
): boolean =>
  allNodes === true ||
  (nodeName !== undefined && nodeName === node.name) ||
  (nodeSelector !== undefined && matchesNodeSelector(nodeSelector, node));

const taintsByRules = (
  rules: readonly Rule[],
  names: Readonly<Record<'driver' | 'pool' | 'device', string>>,
): readonly DeviceTaint[] =>
  rules.flatMap(({ spec }) => {
    if (spec?.deviceSelector === undefined) return [];
    const { driver = names.driver, pool = names.pool, device = names.device } = spec.deviceSelector;
    return driver === names.driver && pool === names.pool && device === names.device
      ? [spec.taint]
      : [];
  });

function offeredBy({ spec }: Slice, node: Selectable, rules: readonly Rule[]) {
  const { driver = '', pool, devices = [], perDeviceNodeSelection } = spec ?? {};
  const reachOf = (device: Device): DeviceReach =>
    perDeviceNodeSelection === true ? device : (spec ?? {});
  return devices
    .filter((device) => isWithinReach(reachOf(device), node))
    .map((device): OfferedDevice => {
      const names = { driver, pool: pool?.name ?? '', device: device.name };
      const taints = [...(device.taints ?? []), ...taintsByRules(rules, names)];
      return { ...names, key: deviceKey(names), device, taints, reach: reachOf(device) };
    });
}

/** The ResourceSlices of one pool's newest generation. */
interface KnownPool {
  readonly name: string;
  readonly slices: readonly Slice[];
  readonly problem: string | undefined;
}

/** Sorts the slices once, so that a node checks only the pools that may have devices for it. */
export function createPools(
  slices: readonly Slice[],
  rules: readonly Rule[] = [],
): (node: Selectable) => readonly Pool[] {
  const byPool = Map.groupBy(slices, (slice) => `${slice.spec?.driver}/${slice.spec?.pool.name}`);
  const ofNodes = new Map<string, Set<KnownPool>>();
  const ofAll = new Set<KnownPool>();
  for (const [name, all] of byPool) {
    const newest = Math.max(...all.map(({ spec }) => spec?.pool.generation ?? 0));
    const current = all.filter(({ spec }) => spec?.pool.generation === newest);
    const pool = { name, slices: current, problem: problemOf(name, current) };
    for (const { spec } of current) {
      if (spec?.nodeName === undefined) ofAll.add(pool);
      else ofNodes.set(spec.nodeName, (ofNodes.get(spec.nodeName) ?? new Set()).add(pool));
    }
  }
  return (node) =>
    [...new Set([...(ofNodes.get(node.name) ?? []), ...ofAll])].flatMap((pool) => {
      const devices = pool.slices.flatMap((slice) => offeredBy(slice, node, rules));
      return devices.length === 0 ? [] : [{ name: pool.name, devices, problem: pool.problem }];
    });
}

function problemOf(name: string, slices: readonly Slice[]): string | undefined {
  const wanted = slices[0]?.spec?.pool.resourceSliceCount ?? 0;
  if (slices.length !== wanted) {
    return `pool ${name} is being updated: ${slices.length} of ${wanted} slices exist`;
  }
  const names = slices.flatMap(({ spec }) => (spec?.devices ?? []).map((device) => device.name));
  const twice = names.find((device, i) => names.indexOf(device) < i);
  return twice === undefined ? undefined : `pool ${name} has two devices named ${twice}`;
}
