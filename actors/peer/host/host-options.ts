// The checked options with which a peer is started, and the interface of the started peer.

import type { Logger } from '../../../runtime/index.ts';
import type { AuditOptions } from '../../api/audit/sinks/open-audit.ts';
import type { CredentialProviderPaths } from '../../node/images/credential-plugins.ts';
import type { RangeRequest } from '../../objects/routing/range-choice.ts';
import type { Lifetimes } from '../../zone/pki/certificate-issuer.ts';
import type { PeerParts } from '../../resources/peer-parts.ts';
import type { NodeSettings } from '../../node/containers/node-status/node-object.ts';

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

export { formatHostPort as addressText } from '../../../mesh/index.ts';

/** `::` stands for both IP families. */
export const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::';

export interface HostTaint {
  readonly key: string;
  readonly value?: string;
  readonly effect: 'NoSchedule' | 'PreferNoSchedule' | 'NoExecute';
}

export type DriverName = 'cri' | 'process';

/** The flags of `skein up` and `skein join`. Omitted ones are read from disk or have a default. */
export interface HostOptions extends NodeSettings {
  /** Default: the host's name, made a DNS label. */
  readonly name?: string;
  /** Default: the token's zone, or `default` for a new cluster. */
  readonly zone?: string;
  readonly dataDirectory: string;
  readonly meshListen: ListenAddress;
  /**
   * The addresses by which other peers reach this peer, if they differ from the listen address. If empty, no peer can
   * dial this peer, and it only dials out.
   */
  readonly announce?: readonly ListenAddress[];
  /** The address for traffic between machines. Default: the one by which this machine reaches its cluster. */
  readonly internalAddress?: string;
  /** How slow the network between peers may be. Default: `lan`. */
  readonly network?: 'lan' | 'wan';
  /** The address ranges of a new zone. Default: standard ranges that overlap no network of this machine. */
  readonly ranges?: RangeRequest;
  readonly apiListen: ListenAddress;
  readonly labels: Readonly<Record<string, string>>;
  /** A directory with manifests of pods that run here regardless of the zone. */
  readonly staticPods?: string;
  /** The directory in which device drivers create their sockets, as they do for a kubelet. */
  readonly deviceDrivers?: string;
  /** The kubelet's image credential providers. Default: none. */
  readonly credentialProviders?: CredentialProviderPaths;
  /** Which API requests are audited, and where to. Default: changes and refused requests, in the peer log (`log`). */
  readonly audit?: AuditOptions;
  readonly taints: readonly HostTaint[];
  /**
   * Default: the drivers that this peer used before. Otherwise the machine's container engine (`cri`), or `process` if
   * no engine answers. With both, `cri` comes first, and pods run as processes if their RuntimeClass says so.
   */
  readonly drivers?: readonly DriverName[];
  /**
   * Whether the systemd unit of `skein install` started the peer. Without an engine, only pods that request it then run
   * as processes.
   */
  readonly isService?: boolean;
  /** The engine's unix socket. Default: the usual sockets of containerd and CRI-O. */
  readonly criSocket?: string;
  /**
   * A witness votes and stores the Raft log of its zone, but runs no pods. A peer stays a witness permanently, so the
   * flag may be omitted later.
   */
  readonly isWitness?: boolean;
  /** The zone may neither replace this peer's executable nor reboot its machine. */
  readonly forbidsMaintenance?: boolean;
  /** Whether pods are kept from the cloud's metadata service. */
  readonly blocksMetadata?: boolean;
  /** False: this peer runs no scheduler and no controllers, so that tests find objects as they left them. */
  readonly hasControllers?: boolean;
  /** True: Nodes that no peer has registered do not count as lost, so that benchmarks can preload Nodes. */
  readonly sparesForeignNodes?: boolean;
  /** The disk space for the logs of deleted pods. Default: 5 %, from 256 MiB to 10 GiB. 0: none are kept. */
  readonly logBudgetBytes?: number;
  /** How long the logs of deleted pods are retained. Default: as long as there is space. */
  readonly logKeptMs?: number;
  /** Whether pod logs are replicated to another peer, and this peer stores replicas for others. Default: yes. */
  readonly hasLogCopies?: boolean;
  /** A file that configures a Loki server, which receives the pod logs of this machine. */
  readonly logExportFile?: string;
  /** How much of the disk metrics may take. Default: 2 %, from 64 MiB to 1.5 GiB. 0: none are kept. */
  readonly metricsBudgetBytes?: number;
  /** The port for the kubelet's endpoints; 0 for any free port. Default: 10250, unless the machine has a kubelet. */
  readonly kubeletPort?: number | 'none';
  /** A file with the cost of this machine per hour, which is read each minute. */
  readonly priceFile?: string;
  /**
   * The address of a member and a join token. A peer that is already a member needs neither; given an address it looks
   * for other members there, and given a token it joins again if its membership has ended.
   */
  readonly join?: { readonly address: string; readonly token?: string };
  /** Federates the zone that this peer creates with the zone of the peer at ADDRESS. */
  readonly tie?: { readonly address: string; readonly token: string };
  /** The zone was stopped, and its data is migrated if it is too old for this release to serve. */
  readonly mayMigrate?: boolean;
  /**
   * Restores a zone from a backup, unless this directory was restored from it already. The old machines must be gone.
   */
  readonly restore?: {
    readonly file: string;
    /** Absent if the data directory already belongs to a member, which needs no passphrase. */
    readonly passphrase?: string;
    /** Without it, the schedule of backups is paused. */
    readonly replacesOriginal?: boolean;
  };
  /**
   * The lifetimes of certificates that this peer signs. Default: 400 and 365 days. Shorter ones are for tests of
   * renewal.
   */
  readonly lifetimes?: Lifetimes;
  /**
   * The size of the Raft log's segment files. Default: 64 MB. Tests use smaller segments so that they roll over more
   * often.
   */
  readonly segmentBytes?: number;
  readonly log: Logger;
}

export interface HostedPeer {
  readonly name: string;
  readonly zone: string;
  readonly peerId: string;
  /** The peer's mesh address, as HOST:PORT. */
  readonly meshAddress: string;
  /** The URL of the peer's API, as `https://HOST:PORT`. */
  readonly api: string;
  /** The address on which the listeners and NodePorts of Services are bound. Undefined at a witness. */
  readonly nodeAddress: string | undefined;
  /** The other zones of the federation, if any. */
  readonly tiedTo: readonly string[];
  /** The path of a kubeconfig with an administrator's certificate. */
  readonly kubeconfig: string;
  /** For programs that work beside the peer in its process, such as benchmarks. */
  readonly parts: Pick<PeerParts, 'mesh' | 'objects' | 'store'>;
  /**
   * Resolves when this peer must exit: without an error if it left the cluster, and with an error if it was removed or
   * a component failed permanently. The peer must be restarted at once if `isFenced` holds for the error, or if the
   * error's `details.reason` is `safe-mode`, which means that a normal start is due.
   */
  readonly ended: Promise<Error | undefined>;
  /** Hands over leadership and closes. Membership, vote and pods stay, but a removed peer also ends its pods. */
  readonly stop: () => Promise<void>;
  /** Ends the pods of this machine and keeps its data. For `npm start`. */
  readonly stopPods: () => Promise<void>;
}
