// Finds devices for all claims of a pod at once, or says which claim cannot be fulfilled. Pure.
//
//   claim -> its requests -> the first alternative that works -> as many free devices as it asks for
//
// When a later request finds nothing, earlier choices are taken back and others tried.

import type { Stored } from '../../../kinds/kinds.ts';
import type {
  AllocatedConfiguration,
  AllocationResult,
  DeviceAttribute,
  DeviceConstraint,
  DeviceRequest,
  DeviceRequestOption,
  DeviceReach,
} from '../../../kinds/resource/device-kinds.ts';
import { domainAndName } from '../../../kinds/resource/seen-device.ts';
import { candidatesOf, Unfulfillable } from './candidates.ts';
import type { DeviceView } from './device-view.ts';
import type { NodeSelector, NodeSelectorRequirement } from 'kubernetes-types/core/v1.d.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { OfferedDevice, Pool } from './pools.ts';

type Claim = Stored<'ResourceClaim'>;

/** The most devices that one claim gets. */
const DEVICES_LIMIT = 32;
/** A search for devices gives up after this many steps. */
const STEPS_LIMIT = 20_000;

/** One way to fulfil a request. */
interface Option {
  /** REQUEST, or REQUEST/ALTERNATIVE. */
  readonly name: string;
  readonly request: string;
  readonly spec: DeviceRequestOption;
  readonly deviceClass: Stored<'DeviceClass'>;
  readonly isAdmin: boolean;
  readonly isAll: boolean;
  readonly count: number;
  readonly candidates: readonly OfferedDevice[];
}

interface Wanted {
  readonly claim: Claim;
  readonly options: readonly Option[];
}

interface Chosen {
  readonly claim: Claim;
  readonly option: Option;
  readonly offered: OfferedDevice;
}

export type Allocated =
  | { readonly ok: true; readonly results: ReadonlyMap<Claim, AllocationResult> }
  /** A sentence about the first claim that cannot be fulfilled. */
  | { readonly ok: false; readonly why: string };

export type Sources = Pick<DeviceView, 'deviceClass' | 'isInUse'>;

export function allocate(
  claims: readonly Claim[],
  pools: readonly Pool[],
  sources: Sources,
): Allocated {
  try {
    const wanted = claims.flatMap((claim) =>
      (claim.spec?.devices?.requests ?? []).map((request) => ({
        claim,
        options: optionsOf(claim, request, pools, sources),
      })),
    );
    const search = createSearch(wanted, sources);
    if (search.run()) return { ok: true, results: resultsOf(claims, search.picks) };
    const why = search.isExhausted()
      ? 'there are too many combinations of devices: request fewer devices, or use fewer constraints'
      : (wanted.flatMap((one) => lackOf(one, sources) ?? [])[0] ??
        `${nameOf(claims[0]!)}: no combination of free devices satisfies the claim`);
    return { ok: false, why };
  } catch (error) {
    if (error instanceof Unfulfillable) return { ok: false, why: error.message };
    throw error;
  }
}

const nameOf = ({ metadata }: Claim): string => `resourceclaim "${metadata.name}"`;

function optionsOf(
  claim: Claim,
  { name, exactly, firstAvailable = [] }: DeviceRequest,
  pools: readonly Pool[],
  { deviceClass: classOf }: Sources,
): readonly Option[] {
  const requests =
    exactly === undefined
      ? firstAvailable.map((option) => [`${name}/${option.name}`, option, false] as const)
      : [[name, exactly, exactly.adminAccess === true] as const];
  return requests.map(([full, option, isAdmin]) => {
    const whose = `${nameOf(claim)}, request ${full}`;
    const deviceClass = classOf(option.deviceClassName);
    if (deviceClass === undefined) {
      throw new Unfulfillable(`${whose}: device class ${option.deviceClassName} does not exist`);
    }
    const candidates = candidatesOf(option, deviceClass, pools, whose);
    const isAll = option.allocationMode === 'All';
    const count = isAll ? candidates.length : (option.count ?? 1);
    return {
      name: full,
      request: name,
      spec: option,
      deviceClass,
      isAdmin,
      isAll,
      count,
      candidates,
    };
  });
}

function createSearch(wanted: readonly Wanted[], { isInUse }: Sources) {
  const picks: Chosen[] = [];
  let steps = 0;
  const isFree = ({ claim }: Wanted, { isAdmin }: Option, { key }: OfferedDevice): boolean => {
    const isTaken = (pick: Chosen): boolean =>
      pick.offered.key === key && (!isAdmin || pick.claim === claim);
    return (isAdmin || !isInUse(key)) && !picks.some(isTaken);
  };
  const fill = (at: number, option: Option, filled: number, from: number): boolean => {
    const { count, candidates, isAll } = option;
    if (filled === count) return solve(at + 1);
    const one = wanted[at]!;
    const before = picks.filter(({ claim }) => claim === one.claim);
    if (before.length + count - filled > DEVICES_LIMIT) return false;
    for (let i = from; i <= candidates.length - (count - filled); i++) {
      steps += 1;
      if (steps > STEPS_LIMIT) return false;
      const pick = { claim: one.claim, option, offered: candidates[i]! };
      if (isFree(one, option, pick.offered) && keepsConstraints(pick, before)) {
        picks.push(pick);
        if (fill(at, option, filled + 1, i + 1)) return true;
        picks.pop();
      }
      if (isAll) return false;
    }
    return false;
  };
  const solve = (at: number): boolean =>
    at === wanted.length ||
    wanted[at]!.options.some((option) => option.count > 0 && fill(at, option, 0, 0));
  return { run: () => solve(0), picks, isExhausted: () => steps > STEPS_LIMIT };
}

const concerns = (names: readonly string[] | undefined, { name, request }: Option): boolean =>
  names === undefined || names.length === 0 || names.includes(name) || names.includes(request);

/** Whether the device meets the claim's constraints together with the devices that the claim already has. */
function keepsConstraints(pick: Chosen, before: readonly Chosen[]): boolean {
  const constraints = pick.claim.spec?.devices?.constraints ?? [];
  return constraints.every((constraint) => {
    if (!concerns(constraint.requests, pick.option)) return true;
    const value = constrainedValue(constraint, pick.offered);
    if (value === undefined) return false;
    const others = before
      .filter(({ option }) => concerns(constraint.requests, option))
      .map(({ offered }) => constrainedValue(constraint, offered));
    return constraint.matchAttribute === undefined
      ? !others.includes(value)
      : others.every((other) => other === value);
  });
}

/** The value of a device's attribute as text, with its type; undefined if the device lacks the attribute. */
function constrainedValue(
  { matchAttribute, distinctAttribute }: DeviceConstraint,
  { driver, device }: OfferedDevice,
): string | undefined {
  const wanted = matchAttribute ?? distinctAttribute ?? '';
  const [domain, name] = domainAndName(wanted, driver);
  const attributes: Readonly<Record<string, DeviceAttribute>> = device.attributes ?? {};
  const own = domain === driver && Object.hasOwn(attributes, name) ? attributes[name] : undefined;
  const found = Object.hasOwn(attributes, wanted) ? attributes[wanted] : own;
  return found && JSON.stringify(found);
}

/** Why a request cannot be met even on its own; undefined if only the combination of requests is impossible. */
function lackOf({ claim, options }: Wanted, { isInUse }: Sources): string | undefined {
  const lacks = options.map(({ name, spec, count, isAll, isAdmin, candidates }) => {
    const free = candidates.filter(({ key }) => isAdmin || !isInUse(key)).length;
    if (free >= count && count > 0) return undefined;
    const wanted = isAll ? 'all' : String(count);
    const there = `${candidates.length} of class ${spec.deviceClassName} match, ${free} free`;
    return `request ${name} needs ${wanted}: ${there}`;
  });
  return lacks.includes(undefined) ? undefined : `${nameOf(claim)}: ${lacks.join('; ')}`;
}

const onlyNode = (name: string): NodeSelector => ({
  nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }],
});

const different = (all: readonly NodeSelectorRequirement[]): NodeSelectorRequirement[] =>
  all.filter((one, i) => all.findIndex((other) => sameValue(one, other)) === i);

/** The node selector for the nodes that can use all of these devices; undefined if every node can. */
function reachOfAll(reaches: readonly DeviceReach[]): NodeSelector | undefined {
  const named = reaches.find(({ nodeName }) => nodeName !== undefined)?.nodeName;
  if (named !== undefined) return onlyNode(named);
  // A ResourceSlice's node selector may have only one term.
  const terms = reaches.flatMap(({ nodeSelector }) => nodeSelector?.nodeSelectorTerms[0] ?? []);
  const matchExpressions = different(terms.flatMap((term) => term.matchExpressions ?? []));
  const matchFields = different(terms.flatMap((term) => term.matchFields ?? []));
  if (matchExpressions.length + matchFields.length === 0) return undefined;
  const term = {
    ...(matchExpressions.length > 0 && { matchExpressions }),
    ...(matchFields.length > 0 && { matchFields }),
  };
  return { nodeSelectorTerms: [term] };
}

function resultsOf(
  claims: readonly Claim[],
  picks: readonly Chosen[],
): ReadonlyMap<Claim, AllocationResult> {
  return new Map(
    claims.map((claim) => {
      const own = picks.filter((pick) => pick.claim === claim);
      const results = own.map(({ option, offered: { driver, pool, device } }) => ({
        request: option.name,
        driver,
        pool,
        device: device.name,
        ...(option.isAdmin && { adminAccess: true }),
        ...((option.spec.tolerations ?? []).length > 0 && {
          tolerations: option.spec.tolerations!,
        }),
      }));
      const config = settingsOf(claim, [...new Set(own.map(({ option }) => option))]);
      const nodeSelector = reachOfAll(own.map(({ offered }) => offered.reach));
      const devices = { results, ...(config.length > 0 && { config }) };
      return [claim, { devices, ...(nodeSelector !== undefined && { nodeSelector }) }];
    }),
  );
}

/** The driver's configuration: that of the classes, then that of the claim, which takes precedence. */
function settingsOf(claim: Claim, options: readonly Option[]): AllocatedConfiguration[] {
  const classes = new Set(options.map(({ deviceClass }) => deviceClass));
  const ofClasses = [...classes].flatMap((deviceClass) => {
    const requests = options
      .filter((one) => one.deviceClass === deviceClass)
      .map((one) => one.name);
    return (deviceClass.spec?.config ?? []).map((one) => ({
      ...one,
      source: 'FromClass',
      requests,
    }));
  });
  const ofClaim = (claim.spec?.devices?.config ?? [])
    .filter(({ requests }) => options.some((option) => concerns(requests, option)))
    .map((one) => ({ ...one, source: 'FromClaim' }));
  return [...ofClasses, ...ofClaim];
}
