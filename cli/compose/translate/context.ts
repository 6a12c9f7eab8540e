// The inputs and the results of the translation from Compose to Kubernetes objects.

import type { Volume, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import type { ComposeProject, ComposeService, KeyPath } from '../project.ts';
import type { ServiceExtension } from './extension.ts';
import type { Handover, Route } from './route.ts';
import type { ServiceImage } from './service-image.ts';
import type { CommonSpec, CommonStatus } from '../../client/common-fields.ts';
import type { WarningCode } from '../../shell/warnings.ts';

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta & { readonly name: string };
  readonly spec?: CommonSpec;
  readonly status?: CommonStatus;
  readonly [field: string]: unknown;
}

/** The most that one config, secret or bind mount may hold. Kubernetes allows 1 MiB for a ConfigMap. */
export const UPLOAD_LIMIT = { bytes: 1_000_000, files: 256 } as const;

export interface LocalFile {
  /** Relative to the directory, with slashes. */
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly isExecutable: boolean;
  /** Other users may not read it. */
  readonly isPrivate?: true;
}

export type LocalContent =
  | {
      readonly type: 'file' | 'directory';
      readonly files: readonly LocalFile[];
      readonly emptyFolders?: readonly string[];
    }
  | { readonly type: 'missing' }
  | { readonly type: 'special' | 'too-large'; readonly isFolder?: true }
  | { readonly type: 'unreadable'; readonly reason: string; readonly isFolder?: true };

/** What an earlier deployment has made of an input. */
export interface RecordedService {
  /** The hash of the input. */
  readonly input: string;
  readonly workload: KubeObject;
  /** The CronJobs of a job's further schedules. */
  readonly further: readonly KubeObject[];
}

export interface TranslationInput {
  readonly project: ComposeProject;
  readonly namespace: string;
  /** By the key of the service. */
  readonly images: ReadonlyMap<string, ServiceImage>;
  readonly readPath: (path: string) => LocalContent;
  /** The project's objects in the cluster. Without them, the translation is that of a first deployment. */
  readonly deployed?: readonly KubeObject[];
  /** Newest first. */
  readonly recorded?: readonly RecordedService[];
  /** The keys of the services that are translated again, and restart, even if their input is unchanged. */
  readonly recreated?: readonly string[] | undefined;
  /** Keys the hashes in the names of Secrets. A translation without a cluster has none. */
  readonly nameKey?: string;
  /** The cluster's ranges of pod addresses, if they are known. */
  readonly podRanges?: readonly string[] | undefined;
}

/** Reports a key that cannot be honoured. An error prevents the deployment. */
export interface Reporter {
  readonly warn: (code: WarningCode, path: KeyPath, message: string) => void;
  readonly error: (path: KeyPath, message: string) => void;
}

/** The reporter's paths are relative to the service. */
export interface ServiceContext extends TranslationInput, Reporter {
  /** The name in the Compose file. */
  readonly key: string;
  /** The name of the service's objects. */
  readonly name: string;
  readonly service: ComposeService;
  readonly extension: ServiceExtension;
  readonly handover: Handover;
  /** The service's part of the handover. */
  readonly routes: readonly Route[];
  /** For a step of `pre_start`: the service that it prepares. */
  readonly stepOf?: ServiceContext;
  /** The deployment replaces the service's pods anyway. */
  readonly isChanged?: boolean;
}

export interface ClaimMount {
  readonly claim: string;
  readonly isReadOnly: boolean;
  /** The directory of the image whose files a new volume starts with. */
  readonly initialContent?: string;
  /** The volume belongs to the service's container alone. */
  readonly isAnonymous?: boolean;
}

/** A bind-mounted folder that becomes a volume. */
export interface DataFolder {
  /** An absolute path. */
  readonly path: string;
  /** The path as the user would write it. */
  readonly shown: string;
  readonly exists: boolean;
  /** Changes with the files of a small folder. Empty if it has none. */
  readonly fingerprint: string;
  readonly claim: KubeObject;
}

/** A bind mount that does not become a volume. */
export interface BindUse {
  readonly path: string;
  /** The machine on which the path stays. */
  readonly machine?: string;
  /** The Secret into which it is uploaded, as `KIND/NAME`. */
  readonly upload?: string;
}

/** What one mount of a service becomes. */
export interface Mounted {
  readonly source: Omit<Volume, 'name'>;
  readonly mount: Omit<VolumeMount, 'name'>;
  /** The Secret or claim that exists for this mount alone. */
  readonly object?: KubeObject;
  readonly claim?: ClaimMount;
  readonly bind?: Omit<BindUse, 'upload'>;
  /** The user who owns the files of an upload, unless that is root. */
  readonly owner?: number;
  /** Their group, unless that is root. */
  readonly group?: number;
  /** An upload has a private file, and the user of the image is not known yet. */
  readonly needsImageUser?: true;
  /** Paths in the container at which an upload has an empty folder, which a Secret cannot hold. */
  readonly emptyFolders?: readonly string[];
}

export interface Dependency {
  /** The name of the other service's objects. */
  readonly name: string;
  /** `ready` also stands for a Job that has completed. */
  readonly until: 'started' | 'ready';
  readonly isRequired: boolean;
}

export interface UpdatePolicy {
  /** How long new pods must keep running before the old ones go. */
  readonly monitorMs: number;
  readonly failureAction: 'rollback' | 'pause' | 'continue';
}

export interface AppService {
  readonly key: string;
  readonly name: string;
  /** A Deployment, DaemonSet, Job or CronJob. */
  readonly workload: KubeObject;
  /** The ConfigMaps, Secrets, Services and policies that must exist before its pods. */
  readonly prerequisites: readonly KubeObject[];
  /** The Ingresses and the Services that publish it, and the CronJobs of a job's further schedules. */
  readonly routes: readonly KubeObject[];
  readonly claims: readonly ClaimMount[];
  /** The claims of its anonymous volumes, which are among those of the application. */
  readonly anonymousClaims: readonly KubeObject[];
  readonly binds: readonly BindUse[];
  /** It mounts a private file, and the user of its image is not known yet. */
  readonly needsImageUser?: true;
  /** From `x-skein.machine`. */
  readonly machine: string | undefined;
  readonly dependencies: readonly Dependency[];
  /** For a step of `pre_start`: the name of the service that it prepares. */
  readonly precedes?: string;
  /** A running container that is not ready after this time has failed. */
  readonly readyTimeoutMs: number;
  /** What the deployment waits for although the file does not promise it: that the service ends, or opens its port. */
  readonly guess?: 'ends' | 'listens' | undefined;
  readonly update?: UpdatePolicy | undefined;
  /** The hash of its input, which only those may see who may read Secrets. A rollback has none. */
  readonly input?: string;
  /** Set if it gets new pods, although the file may be as it was: the deployed workload has no hash of its input. */
  readonly doubt?: { readonly mayHaveAnonymousFiles: boolean } | undefined;
}

export interface Application {
  readonly project: string;
  readonly namespace: string;
  /** Each service comes after its dependencies. */
  readonly services: readonly AppService[];
  readonly claims: readonly KubeObject[];
  /** Their claims are among `claims`. */
  readonly folders?: readonly DataFolder[];
  readonly zones: readonly string[];
  /** The loss that the project must survive. */
  readonly survive?: 'machine' | 'zone' | undefined;
  /** The names of services that the file has, but this deployment leaves out. */
  readonly inactiveServices: readonly string[];
  /** The claims of all volumes in the file, including those of inactive services. */
  readonly declaredClaims: readonly string[];
  /** Why each service that needs a Docker engine is left out, by its key. */
  readonly leftOut?: Readonly<Record<string, string>> | undefined;
  readonly warnings: readonly string[];
  readonly errors: readonly string[];
}
