// Prepares a peer's start on a machine: data directory, ports, keys, drivers, membership.

import { loadIdentity, parseToken, type Identity } from '../../../mesh/index.ts';
import { createSystemClock, createSystemRandom } from '../../../runtime/index.ts';
import type { Clock, Random } from '../../../runtime/index.ts';
import { createStoredCredentials } from '../../zone/pki/file-credentials.ts';
import type { StoredCredentials } from '../../zone/pki/file-credentials.ts';
import { createIssuer } from '../../zone/pki/certificate-issuer.ts';
import type { AuditRecorder } from '../../api/audit/audit-trail.ts';
import { openAudit } from '../../api/audit/sinks/open-audit.ts';
import { openCredentialPlugins } from '../../node/images/credential-plugins.ts';
import type { CredentialPlugins } from '../../node/images/credential-providers.ts';
import { networksInUse } from '../../node/routing/networks/machine-networks.ts';
import { openCrashRecord, type CrashRecord } from './crash-record.ts';
import { checkDataDirectory } from './data-check.ts';
import { lockData, dataPaths } from './host-data.ts';
import { hostDrivers, type HostDrivers } from './adapters/containers-adapters.ts';
import { hostLogs, type HostLogs } from './adapters/logs-adapters.ts';
import { machineAddress, reachableHost, usablePort } from './host-machine.ts';
import { findMembership } from './pki/membership.ts';
import { addressText, type HostOptions } from './host-options.ts';

/** Everything that is known before the peer is composed. */
export interface Prepared {
  readonly options: HostOptions;
  readonly clock: Clock;
  readonly random: Random;
  /** When this process started. It tells two processes with one identity apart. */
  readonly startedMs: number;
  readonly paths: ReturnType<typeof dataPaths>;
  readonly identity: Identity;
  readonly drivers: HostDrivers;
  readonly logs: HostLogs;
  /** An address at which other machines reach this machine. */
  readonly address: string;
  readonly credentials: StoredCredentials;
  readonly meshListen: string;
  readonly meshPort: number;
  /** `host:port` at which this machine accepts peers. Never a wildcard. */
  readonly meshAddress: string;
  /** `host:port` addresses that other peers dial. */
  readonly addresses: readonly string[];
  /** The hosts by which this peer is reached, for its certificates. */
  readonly hosts: readonly string[];
  readonly apiPort: number;
  readonly api: string;
  readonly audit: AuditRecorder | undefined;
  readonly credentialPlugins: CredentialPlugins | undefined;
  readonly crashRecord: CrashRecord;
  readonly unlock: () => Promise<void>;
}

/** A peer that joins with a token for a new zone creates that zone, and federates it afterwards. */
function asFounder(options: HostOptions): HostOptions {
  const { join, ...rest } = options;
  if (join?.token === undefined) return options;
  const { address, token } = join;
  const read = parseToken(token);
  const newZone = read.ok ? read.value.newZone : undefined;
  if (newZone === undefined) return options;
  return { ...rest, zone: options.zone ?? newZone, tie: { address, token } };
}

/** Holds the lock of the data directory until `unlock` is called. Rejects as `hostPeer` does, and then holds no lock. */
export async function prepare(given: HostOptions): Promise<Prepared> {
  const options = asFounder(given);
  const clock = createSystemClock();
  const random = createSystemRandom();
  const paths = dataPaths(options.dataDirectory);
  const unlock = await lockData(options.dataDirectory);
  try {
    await checkDataDirectory(options);
    const audit =
      options.audit && openAudit(options.audit, clock, options.log.child({ part: 'audit' }));
    const credentialPlugins =
      options.credentialProviders && openCredentialPlugins(options.credentialProviders);
    const meshPort = await usablePort(options.meshListen, '--mesh-listen');
    const apiPort = await usablePort(options.apiListen, '--api-listen');
    const identity = await loadIdentity(paths.identity);
    // A missing engine must be noticed before a join token is used up. A witness has no pods and needs no engine.
    const choice = options.isWitness === true ? { drivers: ['process' as const] } : {};
    const meshHost = options.meshListen.host;
    const address = machineAddress(meshHost);
    const logs = hostLogs(paths.podLogs, options);
    const location = { peer: identity.peer, address, paths, logInbox: logs.inbox };
    const drivers = await hostDrivers({ ...options, ...choice }, location);
    const local = { host: reachableHost(meshHost), port: meshPort };
    const announced = options.announce ?? [local];
    const addresses = announced.map(addressText);
    const credentials = await findMembership({
      path: paths.credentials,
      identity,
      name: options.name,
      zone: options.zone,
      isWitness: options.isWitness === true,
      addresses,
      join: options.join,
      restore: options.restore,
      ranges: options.ranges,
      networksInUse,
      logDirectory: paths.log,
      issuer: createIssuer(clock, random, options.lifetimes),
      clock,
      random,
      log: options.log,
    });
    const apiHost = reachableHost(options.apiListen.host);
    // Clients of the kubelet port verify the node's address.
    const nodeHosts = drivers.names.includes('cri') ? [address] : [];
    const crashRecord = openCrashRecord(paths.run, clock);
    return {
      options,
      clock,
      random,
      startedMs: clock.wallMs() + random.float(),
      paths,
      identity,
      drivers,
      logs,
      address,
      credentials: createStoredCredentials(paths.credentials, credentials),
      meshListen: `${meshHost}:${meshPort}`,
      meshPort,
      meshAddress: addressText(local),
      addresses,
      hosts: [...new Set([...announced.map(({ host }) => host), apiHost, ...nodeHosts])],
      apiPort,
      api: `https://${apiHost}:${apiPort}`,
      audit,
      credentialPlugins,
      crashRecord,
      unlock: async () => {
        crashRecord.close();
        await audit?.close();
        await unlock();
      },
    };
  } catch (error) {
    await unlock();
    throw error;
  }
}
