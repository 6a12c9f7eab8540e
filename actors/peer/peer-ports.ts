// The ports of one peer to the outside world: real adapters in production, simulated ones in tests.

import type { AddressSource } from '../objects/routing/own-addresses.ts';
import type { Duplex } from 'node:stream';
import type { Disk, Store, ZoneMemory } from '../../consensus/index.ts';
import type {
  AddressBook,
  FindMember,
  FederationAddressing,
  RemoteTransport,
  MeshTiming,
  PeerId,
  PeerSigner,
  Transport,
} from '../../mesh/index.ts';
import type { Clock, Dispatcher, Logger, Processing, Random, Result } from '../../runtime/index.ts';
import type { CallUrl } from '../admission/webhooks/url-client.ts';
import type { CreateZoneHttp } from '../api/all-zones/zone-http.ts';
import type { OpenOidcProvider } from '../api/users/oidc/provider.ts';
import type { ApiOptions } from '../api/options.ts';
import type { ContainerDriver } from '../node/containers/driver/container-driver.ts';
import type { DnsConfig } from '../node/containers/driver/pod-config.ts';
import type { PodFiles } from '../node/containers/manifest/pod-files.ts';
import type { Machine } from '../node/containers/node-status/node-object.ts';
import type { Prober } from '../node/containers/pod/prober.ts';
import type { StaticPodSource } from '../node/containers/static/static-pod-source.ts';
import type { PluginDevicesOptions } from '../node/containers/devices/extended/plugin-devices.ts';
import type { NodeDevicesOptions } from '../node/containers/devices/node-devices.ts';
import type { CsiDirectory } from '../node/storage/csi/csi-directory.ts';
import type { MachineRecords } from '../node/containers/machine-records.ts';
import type { AttachmentRecord } from '../node/containers/volumes/attached-volumes.ts';
import type { Signers } from '../node/containers/volumes/pod-certificates.ts';
import type { VolumeDisk } from '../node/containers/volumes/volume-disk.ts';
import type { IscsiDisks } from '../node/storage/iscsi/iscsi-disk.ts';
import type { VolumeMounts } from '../node/containers/volumes/volume-mounts.ts';
import type { SnapshotStore } from '../objects/storage/snapshot-store.ts';
import type { ReplicaDevices } from '../node/storage/drbd/replica-devices.ts';
import type { MachineSurvey } from '../node/health/machine-survey.ts';
import type { LogArchive } from '../node/logs/log-archive.ts';
import type { Scrape } from '../node/metrics/scrape/scrape-target.ts';
import type { DnsOptions } from '../node/routing/dns/dns-actor.ts';
import type { ProxyListener } from '../node/routing/proxy-listener.ts';
import type { AddressAnnouncer } from '../objects/routing/address-announcer.ts';
import type { UsedNetwork } from '../objects/routing/range-choice.ts';
import type { OpenHostNftables } from '../node/routing/nftables/open-nftables.ts';
import type { MachinePodNetwork } from '../node/routing/pod-network/open-pod-network.ts';
import type { NameServerHost } from '../node/global-dns/name-server.ts';
import type { HttpProxy } from '../node/ingress/http-proxy.ts';
import type { OpenServiceRange } from '../node/routing/service-range.ts';
import type { ImagePorts } from '../node/images/open-images.ts';
import type { Load } from '../node/metrics/telemetry/load-actor.ts';
import type { ExpositionOptions } from '../node/metrics/telemetry/peer/exposition.ts';
import type { OwnExportsDependencies } from '../node/metrics/telemetry/exporters/own-exports.ts';
import type { ReadMachineState } from '../objects/containers/machine-state.ts';
import type { RequestProxy } from '../objects/ingress/proxy-response.ts';
import type { MakeFrontProxyKeys } from '../zone/pki/front-proxy/front-proxy-actor.ts';
import type { CertificateSigner } from '../zone/pki/signing/signing-actor.ts';
import type { SecretKeyring } from '../zone/pki/secret-key-distribution.ts';
import type { NotifyReceiver } from '../zone/health/receivers/receiver.ts';
import type { AcmeClient } from '../zone/ingress/acme/acme-client.ts';
import type { ProbeKernel } from '../zone/replication/node-lifecycle/silence-actor.ts';
import type { BackupWork } from '../zone/backup/backup-actor.ts';
import type { OpenedParts, PeerParts } from '../resources/peer-parts.ts';
import type { ProbeMachine } from '../resources/health/probe/probe-machine.ts';
import type { MemoryBudget } from '../node/containers/node-status/memory-reservation.ts';
import type { BlockDevices } from '../node/containers/volumes/block-devices.ts';
import type { MachineMaintenance } from '../node/upgrade/machine-maintenance.ts';
import type { FileCopier } from '../node/storage/moves/file-copier.ts';

export interface PeerPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly dispatcher: Dispatcher;
  /** Records what this peer is processing, for the next start. Absent unless the last run crashed. */
  readonly processing?: Processing | undefined;
  readonly mesh: MeshPorts;
  readonly zoneLog: ZoneLogPorts;
  readonly machine: MachinePorts;
  readonly pods: PodPorts;
  /** The dependencies for storing time series of this machine and its pods. Absent if none are stored. */
  readonly metrics?: MetricsPorts;
  readonly services: ServicePorts;
  readonly api: ApiPorts;
  /** Called for every actor that failed permanently. The peer must end then. */
  readonly onFailure: (path: string, error: Error) => void;
  /** Asks for the peer to be stopped and started again, while its pods keep running. */
  readonly restart: (why: string) => void;
}

/** How this peer reaches others and proves its identity. */
export interface MeshPorts {
  readonly transport: Transport;
  /** Signs with the key of the transport's `self`. */
  readonly signer: PeerSigner;
  readonly addressBook: AddressBook;
  readonly probeKernel: ProbeKernel;
  readonly timing?: MeshTiming;
  /** Finds a member at the address that the operator gave. */
  readonly findMember?: FindMember;
  /** Called when a gossip claim with this peer's signature names other addresses, which may indicate a clone. */
  readonly selfElsewhere?: (addresses: readonly string[]) => void;
  /** Links to peers of other zones. Absent where none can be reached. */
  readonly guests?: RemoteTransport;
  readonly federation?: FederationAddressing;
  /** Looks up which memberships have been revoked in the Raft log, and reports each new revocation. */
  readonly revocations?: {
    readonly isRevoked: (peer: PeerId) => boolean;
    readonly onRevoked: (revoked: (peer: PeerId) => void) => () => void;
  };
}

/** Where this peer's replica stores the zone's log. */
export interface ZoneLogPorts {
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes?: number;
  /** The Raft log grows by at least this much between two snapshots. Default: the Raft log's own default. */
  readonly snapshotFloorBytes?: number;
  /** The memory for the log and its state. Default: unlimited. */
  readonly memory?: ZoneMemory;
  /** Manages the keys that encrypt Secrets. Without it they are stored unencrypted. */
  readonly keepSecretKeys?: (store: Store) => SecretKeyring;
  /** Awaited before a Raft log that seems to be a stale copy is discarded. Rejects if this peer has to end instead. */
  readonly beforeSetAside?: () => Promise<void>;
}

/** The machine's description, and its current state. */
export interface MachinePorts {
  readonly description: Machine;
  /** Operating system and architecture, such as `linux/amd64`. */
  readonly platform: string;
  /** Milliseconds since boot, on a clock that also runs during suspension and is the same for all processes. */
  readonly sinceBootMs: () => number;
  /** Whether the machine is shutting down. Absent where that cannot be known. */
  readonly isShuttingDown?: () => Promise<boolean>;
  /** Absent in most simulations. */
  readonly maintenance?: MachineMaintenance;
  readonly measureLoad: () => Load;
  readonly measureProcess: ExpositionOptions['measureProcess'];
  readonly createReader: (driver: ContainerDriver) => ReadMachineState;
  /** Limits the memory of all pods together; absent where pods have no cgroup. */
  readonly enforceMemory?: (budget: MemoryBudget) => Promise<void>;
  /** The machine's data for the doctor. `driver` is the name of the driver, undefined at a witness. */
  readonly survey: (driver: string | undefined) => Promise<MachineSurvey>;
  /** Reads the current hourly cost of this machine; absent if no price file is configured. */
  readonly readPrice?: () => Promise<Result<string>>;
}

/** How pods run on this machine. */
export interface PodPorts {
  /** Pods that run as processes get addresses from `range`. Undefined if they all share one address. */
  readonly createDriver: (range: string | undefined) => ContainerDriver;
  /** Creates the storage for the volumes of this driver's pods. */
  readonly createVolumeDisk: (driver: ContainerDriver) => VolumeDisk;
  /** Generates the keys of pods that request certificates. */
  readonly createPodKey?: Signers['createKey'];
  readonly createProber: (driver: ContainerDriver) => Prober;
  /** The device drivers of this machine, and the records of what they prepared. Absent if there can be none. */
  readonly openDevices?: () => {
    readonly claims: Pick<NodeDevicesOptions, 'plugins' | 'records'>;
    readonly resources: Pick<PluginDevicesOptions, 'openPlugins' | 'records'>;
  };
  /** Records the volumes that this machine has attached for its pods. Absent where volumes are only directories. */
  readonly attachedVolumes?: MachineRecords<AttachmentRecord>;
  /** Mounts network and block volumes for this driver's pods. */
  readonly createVolumeMounts?: (driver: ContainerDriver) => VolumeMounts;
  /** Absent in the simulator. */
  readonly blockDevices?: BlockDevices;
  /** Copies the files of volumes that move. */
  readonly fileCopier?: FileCopier;
  /** Logs in to iSCSI targets. Absent in the simulator. */
  readonly iscsiDisks?: IscsiDisks;
  /** The DRBD devices of replicated volumes. Absent without a real machine. */
  readonly replicaDevices?: ReplicaDevices;
  /** The file systems of geo-replicated volumes. Absent in most simulations. */
  readonly snapshotStore?: SnapshotStore;
  /** The CSI drivers on this machine. Absent if the peer does not look for any. */
  readonly openStorageDrivers?: () => CsiDirectory;
  /** The machine's present DNS configuration. If absent, it is not known, and pods get what their engine chooses. */
  readonly dns?: () => DnsConfig;
  /** Opens the pod network between machines. Absent if there can be none, or another CNI plugin provides it. */
  readonly openNetwork?: () => MachinePodNetwork;
  /** The dependencies for sharing images with other peers. Absent if pods have no images. */
  readonly images?: ImagePorts;
  /** The logs of pods on this machine's disk. Absent where there are none to search. */
  readonly openLogs?: () => LogArchive;
  /** Manifests of pods that run here regardless of the zone. */
  readonly staticPods?: StaticPodSource;
  /** For `skein doctor --probe`. Absent in the simulator. */
  readonly probe?: ProbeMachine;
  /** Absent if containers get no files except their volumes. */
  readonly files?: PodFiles;
}

/** Where time series are stored, and how their values are measured. */
export interface MetricsPorts {
  readonly disk: Disk;
  readonly directory: string;
  readonly budgetBytes: number;
  /** Scrapes the metrics of pods. */
  readonly scrape: Scrape;
  readonly measureMachine: OwnExportsDependencies['measureMachine'];
  readonly measureClaims: OwnExportsDependencies['measureClaims'];
}

/** The addresses on which Services and this node answer. */
export interface ServicePorts {
  readonly listener: ProxyListener;
  /** The ports on which this peer itself listens for other peers. */
  readonly ownPorts?: readonly number[];
  /** The userspace proxy's listener for UDP. */
  readonly datagramListener?: ProxyListener;
  /**
   * Cluster addresses and DNS names of Services. Absent if pods are processes, because these reach Services on
   * loopback.
   */
  readonly clusterNetwork?: ClusterNetwork;
  readonly hasLoopbackRange: boolean;
  /** The machine's addresses, if its pods have a network of their own. */
  readonly machineAddresses?: AddressSource;
  readonly claimAddress: (nodeAddress: string) => Promise<boolean>;
  /** Opens the node's kubelet port, and returns its number. Absent or undefined if the node has none. */
  readonly openKubeletPort?: (nodeAddress: () => string) => Promise<number | undefined>;
  /** Creates the ingress proxy. Absent if the machine has none. */
  readonly createProxy?: (nodeAddress: () => string) => HttpProxy;
  /** Serves delegated domains. Absent in the simulator. */
  readonly nameServer?: NameServerHost;
}

/**
 * What a machine needs so that its pods reach Services by cluster address and by DNS name, as in any Kubernetes
 * cluster.
 */
export interface ClusterNetwork extends Pick<DnsOptions, 'sockets' | 'resolvers'> {
  readonly openServiceRange: OpenServiceRange;
  /** Absent if Services always go through the userspace proxy. */
  readonly openPackets?: OpenHostNftables;
  /** Claims and announces load balancer addresses. */
  readonly announcer: AddressAnnouncer;
  /** The networks of this machine, and the remote addresses that it is connected to. */
  readonly networksInUse: () => Promise<readonly UsedNetwork[]>;
}

/** Who may use the API, and which resources it serves besides those of Kubernetes. */
export interface ApiPorts {
  readonly reviewToken: ApiOptions['reviewToken'];
  readonly hasEnded?: ApiOptions['hasEnded'];
  readonly accountTokens: ApiOptions['accountTokens'];
  /** Absent if no identity provider can be reached. */
  readonly openOidcProvider?: OpenOidcProvider;
  /** Signs certificates for users. Absent if there is no certificate authority. */
  readonly certificates?: CertificateSigner;
  /** Creates the front-proxy keys that extension API servers trust. Absent where there are no such servers. */
  readonly frontProxyKeys?: MakeFrontProxyKeys;
  /** Asks webhooks outside the cluster. Default: by HTTPS. */
  readonly askUrl?: CallUrl;
  /** Connects to this peer's own API over the network, for clients that come through other zones. */
  readonly enter?: () => Promise<Duplex | undefined>;
  /** Speaks HTTP for requests across zones. Absent if this peer's API covers only its own zone. */
  readonly zoneHttp?: CreateZoneHttp;
  /** Makes the scheduled backups. Absent in a zone without its own certificate authority. */
  readonly backups?: (deps: OpenedParts) => BackupWork;
  readonly audit?: ApiOptions['audit'];
  /** Orders certificates for Ingresses. Absent if no ACME server can be reached. */
  readonly acme?: AcmeClient;
  /** Sends notifications to alert receivers. Absent if none can be reached. */
  readonly notifyReceiver?: NotifyReceiver;
  /** Absent if no ingress proxy can be reached. */
  readonly requestProxy?: RequestProxy;
  /** Creates the API resources that need the machine's keys or credentials. */
  readonly extras: (deps: PeerParts) => ApiOptions['extras'];
}
