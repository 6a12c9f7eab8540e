// Dynamic resource allocation (DRA) on this node: tracks which ResourceClaims are prepared, and which pods use them.
//
//   prepare --> recorded --> each driver prepares --> recorded with the CDI names
//   release --> no pod left? --> each driver unprepares --> record deleted

import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { claimNameFor, claimUses, podClaims } from '../../../kinds/pod/device-claims.ts';

import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { deviceKey } from '../../../kinds/resource/claim-status-validation.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { MachineRecords } from '../machine-records.ts';
import type { ClaimRecord, PreparedDevice } from './claim-records.ts';
import type { DevicePlugins } from './plugins/device-plugins.ts';
import type { PodDevices } from './pod-devices.ts';

export interface NodeDevicesOptions {
  readonly objects: Pick<ObjectView, 'get'>;
  readonly records: MachineRecords<ClaimRecord>;
  readonly plugins: DevicePlugins;
  /** Whether the pod runs in an engine that can give devices to containers. */
  readonly canGive: (pod: Stored<'Pod'>) => boolean;
}

export interface NodeDevices extends PodDevices {
  readonly close: () => void;
}

const refused = (message: string): Result<never> => failedWith('unavailable', message);

export function createNodeDevices(options: NodeDevicesOptions): NodeDevices {
  const { objects, records, plugins } = options;
  let known: Map<string, ClaimRecord> | undefined;
  let turn: Promise<unknown> = Promise.resolve();
  /** Claims can be shared, so all changes to the records are serialised. */
  const inTurn = <T>(act: (all: Map<string, ClaimRecord>) => Promise<Result<T>>) => {
    const done = turn.then(async (): Promise<Result<T>> => {
      if (known === undefined) {
        const read = await records.read();
        if (!read.ok) return read;
        known = new Map(read.value.map((record) => [record.uid, record]));
      }
      return act(known);
    });
    turn = done.catch(() => undefined);
    return done;
  };
  const keep = (all: Map<string, ClaimRecord>, record: ClaimRecord): Promise<Result<void>> => {
    all.set(record.uid, record);
    return records.write([...all.values()]);
  };

  const prepareClaim = async (
    all: Map<string, ClaimRecord>,
    wanted: WantedClaim,
  ): Promise<Result<void>> => {
    const { record } = wanted;
    const other = [...all.values()].find(
      ({ uid, devices }) =>
        uid !== record.uid && devices.some((device) => record.devices.includes(device)),
    );
    if (other !== undefined) {
      return refused(`a device is still being released from resourceclaim "${other.name}"`);
    }
    if (record.prepared !== undefined) return keep(all, record);
    const prepared: PreparedDevice[] = [];
    let asked = record;
    for (const driver of wanted.drivers) {
      const plugin = plugins.find(driver);
      if (plugin === undefined) return refused(awayText(driver));
      asked = { ...asked, drivers: [...new Set([...asked.drivers, driver])] };
      // Recorded first, so that whatever the driver does is undone later.
      const noted = await keep(all, asked);
      if (!noted.ok) return noted;
      const done = await plugin.prepare(record);
      if (!done.ok) return done;
      prepared.push(...done.value);
    }
    return keep(all, { ...asked, prepared });
  };

  const release = (podUid: string): Promise<Result<void>> =>
    inTurn(async (all) => {
      for (const record of [...all.values()].filter(({ pods }) => pods.includes(podUid))) {
        const pods = record.pods.filter((uid) => uid !== podUid);
        if (pods.length > 0) {
          const noted = await keep(all, { ...record, pods });
          if (!noted.ok) return noted;
          continue;
        }
        for (const driver of record.drivers) {
          const done = await (plugins.find(driver)?.unprepare(record) ?? refused(awayText(driver)));
          if (!done.ok) return done;
        }
        all.delete(record.uid);
        const noted = await records.write([...all.values()]);
        if (!noted.ok) return noted;
      }
      return ok(undefined);
    });

  return {
    prepare: async (pod) => {
      if (podClaims(pod.spec).length === 0) return ok(undefined);
      if (!options.canGive(pod)) {
        return refused(
          'pods that run as processes cannot use devices: run a container engine on this node, or remove `resourceClaims`',
        );
      }
      return inTurn(async (all) => {
        const wanted = claimsOf(pod, objects, all);
        if (!wanted.ok) return wanted;
        for (const one of wanted.value) {
          const done = await prepareClaim(all, one);
          if (!done.ok) return done;
        }
        return ok(undefined);
      });
    },
    editsFor: (pod, container) => {
      const names = claimUses(container).flatMap(({ name, request = '' }) => {
        const entry = podClaims(pod.spec).find((one) => one.name === name);
        const claimName = entry && claimNameFor(pod, entry);
        const record = [...(known?.values() ?? [])].find(
          (one) => one.name === claimName && one.namespace === pod.metadata.namespace,
        );
        return (record?.prepared ?? [])
          .filter(({ requests }) => isMeant(requests, request))
          .flatMap(({ cdiNames }) => cdiNames);
      });
      return Promise.resolve(ok(names.length === 0 ? [] : [{ devices: names }]));
    },
    release,
    pods: () => inTurn(async (all) => ok([...all.values()].flatMap(({ pods }) => pods))),
    close: plugins.close,
  };
}

const awayText = (driver: string): string =>
  `the driver ${driver} is not registered on this node: start the driver, and run the peer with --device-drivers`;

/** A device without requests is for all of them; a `request` also matches its subrequests. */
const isMeant = (requests: readonly string[], request: string): boolean =>
  request === '' ||
  requests.length === 0 ||
  requests.some((one) => one === request || one.startsWith(`${request}/`));

interface WantedClaim {
  /** The claim's record, with the pod added to its users. */
  readonly record: ClaimRecord;
  /** The DRA drivers of the claim's devices. */
  readonly drivers: readonly string[];
}

function claimsOf(
  pod: Stored<'Pod'>,
  objects: Pick<ObjectView, 'get'>,
  all: ReadonlyMap<string, ClaimRecord>,
): Result<readonly WantedClaim[]> {
  const { namespace, uid: podUid } = pod.metadata;
  const wanted = new Map<string, WantedClaim>();
  for (const entry of podClaims(pod.spec)) {
    const name = claimNameFor(pod, entry);
    if (name === undefined)
      return refused(`the resourceclaim for "${entry.name}" has not been created yet`);
    const claim = objects.get('ResourceClaim', namespace, name);
    const { allocation, reservedFor = [] } = claim?.status ?? {};
    if (claim === undefined) return refused(`resourceclaim "${name}" not found`);
    if (allocation === undefined) return refused(`resourceclaim "${name}" is not allocated yet`);
    if (!reservedFor.some(({ uid }) => uid === podUid)) {
      return refused(`resourceclaim "${name}" is not reserved for the pod`);
    }
    const uid = claim.metadata.uid;
    const results = allocation.devices?.results ?? [];
    const devices = results.filter(({ adminAccess }) => adminAccess !== true).map(deviceKey);
    const before = all.get(uid);
    if (before !== undefined && !sameValue(before.devices, devices)) {
      return refused(`earlier devices of resourceclaim "${name}" are still being released`);
    }
    const record = {
      namespace,
      name,
      uid,
      drivers: before?.drivers ?? [],
      devices,
      pods: [...new Set([...(before?.pods ?? []), podUid])],
      ...(before?.prepared !== undefined && { prepared: before.prepared }),
    };
    wanted.set(uid, { record, drivers: [...new Set(results.map(({ driver }) => driver))] });
  }
  return ok([...wanted.values()]);
}
