// The options of the API server: the store, the objects, and interfaces to all its other dependencies.

import type { Store } from '../../consensus/index.ts';
import type { FederationLinks } from '../../mesh/index.ts';
import type { Clock, Logger, Random } from '../../runtime/index.ts';
import type { Admission } from '../admission/admission.ts';
import type { AccountTokens } from '../objects/pki/account-claims.ts';
import type { Convert } from '../objects/conversion/conversion.ts';
import type { ReadKubeletPage } from '../objects/metrics/kubelet-api.ts';
import type { Objects } from '../objects/objects.ts';
import type { CallService } from '../objects/routing/services/service-client.ts';
import type { PodStreams } from '../objects/containers/pod-streams.ts';
import type { LeafSource } from '../promql/leaf.ts';
import type { AuditRecorder } from './audit/audit-trail.ts';
import type { Authorization } from './authorization/authorizer.ts';
import type { TokenReview } from './authentication.ts';
import type { ExtraResources } from './extra-resources.ts';
import type { LevelLimits } from './flow/level-limits.ts';
import type { ApiRequest, ApiResponse, User } from './request/api-request.ts';
import type { AnsweredRequest } from './request-labels.ts';
import type { CredentialChecks } from './users/credential-checks.ts';
import type { OidcAuthenticators } from './users/oidc/authenticators.ts';
import type { WatchUse } from './watch/watch-count.ts';
import type { UserWrite } from '../objects/history/recorded-writes.ts';

/** The numbers of open watches, of seats in use (an expensive request has several), and of waiting requests. */
export interface ApiCounters {
  readonly watches: number;
  readonly watchUse: WatchUse;
  readonly seated: number;
  readonly waiting: number;
  /** The seats of each priority level. */
  readonly levels: Iterable<Pick<LevelLimits, 'name' | 'seats'>>;
}

export interface ApiOptions {
  readonly store: Store;
  readonly objects: Objects;
  /** The authorizer, based on the roles in `objects`. */
  readonly authorization: Authorization;
  /** Runs admission webhooks and policies before a write. */
  readonly admission: Admission;
  readonly streams: PodStreams;
  /** Converts custom resources between versions. */
  readonly convert: Convert;
  readonly reviewToken: TokenReview;
  /** Whether this user's certificate was revoked before its expiry. Default: no certificate is revoked. */
  readonly hasEnded?: ((user: User) => boolean) | undefined;
  /** Logins, and the revocation of certificates and API tokens. Absent if there are none. */
  readonly credentials?: CredentialChecks;
  readonly oidc?: OidcAuthenticators | undefined;
  /** Serves /sign-in to anybody. */
  readonly signIn?: (request: ApiRequest) => Promise<ApiResponse>;
  /** Sends the executable to a new machine. It checks the request's credential itself. */
  readonly executable?: ((request: ApiRequest) => Promise<ApiResponse>) | undefined;
  /** Whether this peer has the keys to decrypt Secrets. Default: yes. */
  readonly canOpenSecrets?: () => boolean;
  readonly accountTokens: AccountTokens;
  /** Set on a light peer, which lacks most ServiceAccounts and pods. */
  readonly reviewAccountToken?: TokenReview;
  /** Called after a user's write of a kind with a change history, and after the deletion of a namespace. */
  readonly onUserWrite?: ((write: UserWrite) => void) | undefined;
  readonly extras: ExtraResources;
  /** The series of all peers, for queries below /prometheus. Absent if no series are stored. */
  readonly series?: LeafSource | undefined;
  /** For `nodes/NAME/proxy` and the kubelet's port. Absent if there are no nodes to ask. */
  readonly readKubeletPage?: ReadKubeletPage;
  /** Fetches discovery data from extension API servers. Absent if discovery does not need it. */
  readonly ask?: CallService;
  /** The memory of this process for data. Default: unlimited. */
  readonly memoryBytes?: number | undefined;
  /** The audit policy and its sink. Default: lines about writes and refusals in `log`. */
  readonly audit?: AuditRecorder | undefined;
  /** The federation links to the home zones of spread namespaces. Default: this zone writes all of its namespaces. */
  readonly federation?: Pick<FederationLinks, 'zones' | 'open'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** The version of this program, without a leading v. */
  readonly version: string;
  /** Such as linux/amd64, for /version. */
  readonly platform: string;
  /** The host:port at which clients reach this peer. */
  readonly serverAddress: () => string;
  /** The public URL of the peer with this internal one, for redirects of clients outside the cluster. */
  readonly publicUrlOf?: (api: string) => string | undefined;
  /** Why this peer should get no new requests, for /readyz; undefined when it is ready. */
  readonly unready: () => string | undefined;
  /** This peer's metrics in Prometheus' format, for /metrics. */
  readonly metrics: (counters: ApiCounters) => { readonly type: string; readonly text: string };
  /** Called for every request when its response begins. */
  readonly onAnswered: (request: AnsweredRequest) => void;
}
