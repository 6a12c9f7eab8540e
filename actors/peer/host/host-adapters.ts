// The adapters through which a peer reaches its machine: disk, clock, container engine, sockets.

import { nodeDisk } from '../../../consensus/index.ts';
import {
  askIdentity,
  createFileAddressBook,
  createPeerSigner,
  MESH_TIMINGS,
} from '../../../mesh/index.ts';
import { createImmediateDispatcher } from '../../../runtime/index.ts';
import { createLoadMeter } from '../../node/containers/node-status/node-capacity.ts';
import { enforceMemoryBudget } from '../../node/containers/node-status/memory-cgroups.ts';
import { createMachineStateReader } from '../../node/containers/node-status/node-machine-state.ts';
import { createLocalPodFiles } from '../../node/containers/manifest/local-pod-files.ts';
import { createNodeIscsiDisks } from '../../node/storage/iscsi/node-iscsi-disks.ts';
import { openCsiDirectory } from '../../node/storage/csi/csi-directory.ts';
import { createMachineRecordsFile } from '../../node/containers/machine-records-file.ts';
import { createStaticPodDirectory } from '../../node/containers/static/static-pod-directory.ts';
import { createPodKey } from '../../node/containers/volumes/node-pod-keys.ts';
import { createNodeProber } from '../../node/containers/pod/node-prober.ts';
import {
  hasLoopbackRange,
  machinePlatform,
  machineResolvers,
  podWorkDirectory,
  readMachine,
  readMachineDns,
  readPrice,
  readZoneMemory,
  surveyHost,
} from './host-machine.ts';
import { podOwners } from '../../node/containers/cri/engine-contents.ts';
import type { OwnAddresses } from '../../objects/routing/own-addresses.ts';
import { familyOf } from '../../objects/routing/range-rules.ts';
import { KUBELET_PORT } from '../../objects/metrics/kubelet-api.ts';
import type { HostDrivers } from './adapters/containers-adapters.ts';
import type { HostOptions } from './host-options.ts';
import type { MachineSurvey } from '../../node/health/machine-survey.ts';
import { probeKernelByTcp } from '../../zone/replication/node-lifecycle/tcp-kernel-probe.ts';
import { lostModules } from '../../node/storage/kernel-modules.ts';
import { createSystemMaintenance } from '../../node/upgrade/system-maintenance.ts';
import { isShuttingDown } from './system-shutdown.ts';
import type { Prepared } from './host-preparation.ts';

import { hostMetrics } from './adapters/metrics-adapters.ts';
import { hostPodNetwork } from './adapters/routing-adapters.ts';
import { hostProbe } from './adapters/probe-adapters.ts';
import { createHostProxy } from './adapters/ingress-adapters.ts';
import {
  createHostSnapshotStore,
  createHostVolumeDisk,
  createHostVolumeMounts,
} from './adapters/storage-adapters.ts';
import { sinceBootMs } from '../../node/containers/keeper/deadline.ts';
import { createSecretKeyring } from '../../zone/pki/secret-key-distribution.ts';
import type { MeshPorts, PeerPorts, ServicePorts } from '../peer-ports.ts';
import { createDrbdDevices } from '../../node/storage/drbd/drbd-devices.ts';
import { createDiskBlobFiles } from '../../node/images/disk-blob-files.ts';
import { createDiskLoadedBlobs } from '../../node/images/disk-loaded-blobs.ts';
import { createHttpsRegistries } from '../../node/images/https-registries.ts';
import { openLoopbackImageServer } from '../../node/images/loopback-image-server.ts';
import { createNodeDnsSockets } from '../../node/routing/dns/node-dns-sockets.ts';
import { createHostNameServer } from '../../node/global-dns/host-name-server.ts';
import { openHostNftables } from '../../node/routing/nftables/nftables-support.ts';
import { openServiceRange } from '../../node/routing/ip-service-range.ts';
import { createLanAddressAnnouncer } from '../../node/routing/networks/lan-address-announcer.ts';
import { networksInUse } from '../../node/routing/networks/machine-networks.ts';
import { createUdpProxyListener } from '../../node/routing/udp-proxy-listener.ts';
import { createTcpProxyListener } from '../../node/routing/tcp-proxy-listener.ts';
import { measureProcess } from '../../node/metrics/telemetry/peer/process-metrics.ts';
import { hostDevices } from './adapters/device-adapters.ts';
import { nodeBlockDevices } from '../../node/containers/volumes/disk/device-format.ts';
import { rsyncCopier } from '../../node/storage/moves/rsync-copier.ts';

/** The ports that do not depend on the peer's membership. */
type MachineSide = Omit<PeerPorts, 'mesh' | 'services' | 'api' | 'onFailure' | 'restart'> & {
  readonly mesh: Omit<MeshPorts, 'transport' | 'revocations'>;
  readonly services: Omit<ServicePorts, 'claimAddress'>;
};

export function machinePorts({
  options,
  clock,
  random,
  paths,
  identity,
  credentials,
  drivers,
  logs,
  own,
  crashRecord,
  credentialPlugins,
}: Prepared): MachineSide {
  const { segmentBytes, staticPods, deviceDrivers, dataDirectory, priceFile } = options;
  // Unencrypted replication must not move to the public address that stands in for a lost private one.
  const address = (): string => own.current().missing || own.current().internal;
  const deviceLog = options.log.child({ part: 'devices' });
  const announcer = createLanAddressAnnouncer(random);
  const { kubeletPort = KUBELET_PORT } = options;
  const ownPorts = [options.meshListen.port, options.apiListen.port];
  if (kubeletPort !== 'none') ownPorts.push(kubeletPort);
  const metrics = hostMetrics(paths.metrics, options, clock);
  return {
    clock,
    random,
    log: options.log,
    dispatcher: createImmediateDispatcher(),
    processing: crashRecord.processing,
    mesh: {
      signer: createPeerSigner(identity),
      addressBook: createFileAddressBook(paths.addressBook, options.log),
      probeKernel: probeKernelByTcp,
      timing: MESH_TIMINGS[options.network ?? 'lan'],
      ...(options.join !== undefined && {
        findMember: () =>
          askIdentity({
            address: options.join!.address,
            identity,
            authorityKey: Buffer.from(credentials.current().membershipKey, 'base64'),
          }),
      }),
    },
    zoneLog: {
      disk: nodeDisk(),
      directory: paths.log,
      keepSecretKeys: (store) =>
        createSecretKeyring({
          store,
          self: identity.peer,
          sealingKey: identity.sealing,
          clock,
          random,
          log: options.log.child({ part: 'secrets' }),
        }),
      memory: readZoneMemory(),
      ...(segmentBytes !== undefined && { segmentBytes }),
    },
    machine: {
      description: readMachine(dataDirectory),
      platform: machinePlatform(),
      sinceBootMs,
      isShuttingDown,
      maintenance: createSystemMaintenance({
        lostModules,
        dataDirectory,
        isService: options.isService === true,
        isForbidden: options.forbidsMaintenance === true,
      }),
      measureLoad: createLoadMeter(),
      measureProcess,
      createReader: ({ images }) => createMachineStateReader(dataDirectory, images),
      enforceMemory: enforceMemoryBudget,
      survey: async (driver) => ({
        ...(await surveyWithEngine(driver, options, drivers)),
        ...addressSurvey(own.current()),
      }),
      ...(priceFile !== undefined && { readPrice: () => readPrice(priceFile) }),
    },
    pods: {
      createDriver: drivers.create,
      createVolumeDisk: (driver) =>
        createHostVolumeDisk(driver, identity.peer, paths.volumes, options.log),
      createPodKey,
      createVolumeMounts: (driver) =>
        createHostVolumeMounts(driver, identity.peer, paths.volumes, options.log),
      blockDevices: nodeBlockDevices,
      fileCopier: rsyncCopier,
      iscsiDisks: createNodeIscsiDisks(options.log.child({ part: 'volumes' })),
      ...(deviceDrivers !== undefined && {
        openStorageDrivers: () =>
          openCsiDirectory(deviceDrivers, clock, options.log.child({ part: 'storage' })),
      }),
      createProber: createNodeProber,
      openDevices: hostDevices(deviceDrivers, paths, clock, deviceLog),
      replicaDevices: createDrbdDevices({ directory: paths.copies, address }),
      snapshotStore: createHostSnapshotStore(drivers.names, identity.peer, paths.volumes),
      attachedVolumes: createMachineRecordsFile(
        paths.attachedVolumes,
        'volumes',
        options.log.child({ part: 'volumes' }),
      ),
      dns: readMachineDns,
      openLogs: logs.open,
      ...(drivers.socket !== undefined && {
        openNetwork: () => hostPodNetwork(drivers.socket!, identity, own),
        images: {
          files: createDiskBlobFiles(paths.images),
          loadedBlobs: createDiskLoadedBlobs(paths.loadedImages),
          openServer: openLoopbackImageServer,
          registries: createHttpsRegistries(options.log.child({ part: 'images' })),
          credentialPlugins,
        },
      }),
      ...(staticPods !== undefined && { staticPods: createStaticPodDirectory(staticPods) }),
      probe: hostProbe(paths.probe),
      files: createLocalPodFiles(`${podWorkDirectory(identity.peer, paths.pods)}/files`),
    },
    ...(metrics !== undefined && { metrics }),
    services: {
      listener: createTcpProxyListener(),
      datagramListener: createUdpProxyListener(),
      ownPorts,
      hasLoopbackRange: hasLoopbackRange(),
      nameServer: createHostNameServer({ machineAddresses: () => own.current().all }),
      createProxy: (nodeAddress) =>
        createHostProxy({
          nodeAddress,
          isOpen: drivers.names.includes('cri'),
          peer: identity.peer,
          paths,
          clock,
          ownPorts,
          isLent: announcer.isLent,
        }),
      ...(drivers.names.includes('cri') && {
        machineAddresses: own,
        clusterNetwork: {
          openServiceRange,
          openPackets: openHostNftables,
          networksInUse,
          announcer,
          sockets: createNodeDnsSockets(),
          resolvers: machineResolvers,
        },
      }),
    },
  };
}

function addressSurvey({ missing, all }: OwnAddresses): Partial<MachineSurvey> {
  const [family, other] = new Set(all.map(familyOf));
  return {
    ...(missing !== undefined && { missingAddress: missing }),
    ...(family !== undefined && other === undefined && { onlyFamily: family }),
  };
}

const ENGINE_SURVEY_TIMEOUT_MS = 1_000;

/**
 * Surveys only the engine that the peer uses: another engine that answers, such as Docker's, does not help the peer's
 * pods.
 */
async function surveyWithEngine(
  driver: string | undefined,
  options: HostOptions,
  { socket, engineProblem }: HostDrivers,
): Promise<MachineSurvey> {
  const [survey, owners] = await Promise.all([
    surveyHost(driver, socket === undefined ? options : { ...options, criSocket: socket }),
    socket === undefined
      ? undefined
      : podOwners(socket, { isRunningOnly: true, timeoutMs: ENGINE_SURVEY_TIMEOUT_MS }),
  ]);
  if (engineProblem === undefined)
    return { ...survey, podOwners: owners?.ok === true ? owners.value.slice(0, 8) : [] };
  const noEngine = { why: engineProblem.slice(0, 1_024), isService: options.isService === true };
  return { ...survey, noEngine };
}
