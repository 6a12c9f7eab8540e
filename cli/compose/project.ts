// A Compose project after merging and interpolation, in the canonical form that `docker compose config` prints.

/** The keys that lead to a value: `['services', 'web', 'ports', 0]`. */
export type KeyPath = readonly (string | number)[];

type Names<T> = Readonly<Record<string, T>>;

/** Keys without a type here are kept, so that the translation can report them. */
type OtherKeys = Names<unknown>;

/** A duration in Go's syntax, such as `1m30s`. */
export type Duration = string;
/** A number of bytes, as decimal digits. */
export type Bytes = string;

export interface ComposeBuild extends OtherKeys {
  /** An absolute path, or a URL. */
  readonly context: string;
  readonly dockerfile?: string;
  readonly dockerfile_inline?: string;
  readonly args?: Names<string | null>;
  readonly target?: string;
}

export interface ComposePort extends OtherKeys {
  readonly target: number;
  /** A port or a range. */
  readonly published?: string;
  readonly host_ip?: string;
  readonly protocol: string;
  readonly mode?: string;
  readonly app_protocol?: string;
}

export interface ComposeMount extends OtherKeys {
  readonly type: string;
  /** The key of a volume, or an absolute path. An anonymous volume has none. */
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly bind?: OtherKeys & { readonly create_host_path?: boolean };
  readonly volume?: OtherKeys & { readonly nocopy?: boolean; readonly subpath?: string };
  readonly tmpfs?: OtherKeys & { readonly size?: Bytes };
  readonly image?: OtherKeys & { readonly subpath?: string };
}

export interface ComposeDevice extends OtherKeys {
  /** A path, or the name of a CDI device. */
  readonly source: string;
  readonly target?: string;
  readonly permissions?: string;
}

/** A service's use of a config or a secret. */
export interface ComposeFileMount extends OtherKeys {
  readonly source: string;
  readonly target?: string;
  /** Octal digits. */
  readonly mode?: string;
  readonly uid?: string | number;
  readonly gid?: string | number;
}

export interface ComposeHealthcheck extends OtherKeys {
  readonly test?: readonly string[];
  readonly disable?: boolean;
  readonly interval?: Duration;
  readonly timeout?: Duration;
  readonly retries?: number;
  readonly start_period?: Duration;
  readonly start_interval?: Duration;
}

export interface ComposeDependency extends OtherKeys {
  readonly condition: 'service_started' | 'service_healthy' | 'service_completed_successfully';
  readonly required: boolean;
  readonly restart?: boolean;
}

export interface ComposeResources extends OtherKeys {
  readonly cpus?: number;
  readonly memory?: Bytes;
  readonly devices?: readonly DeviceRequest[];
}

export interface DeviceRequest extends OtherKeys {
  readonly driver?: string;
  /** -1 for all devices. */
  readonly count?: number;
  readonly capabilities?: readonly string[];
}

export interface ComposeDeploy extends OtherKeys {
  readonly mode?: string;
  readonly replicas?: number;
  readonly endpoint_mode?: string;
  readonly labels?: Names<string>;
  readonly resources?: OtherKeys & {
    readonly limits?: ComposeResources;
    readonly reservations?: ComposeResources;
  };
  readonly restart_policy?: OtherKeys & {
    readonly condition?: string;
    readonly max_attempts?: number;
  };
  readonly update_config?: OtherKeys & {
    readonly order?: string;
    readonly parallelism?: number;
    readonly monitor?: Duration;
    readonly failure_action?: string;
  };
  readonly placement?: OtherKeys & { readonly constraints?: readonly string[] };
}

export interface ComposeHook extends OtherKeys {
  readonly command: readonly string[];
}

export interface ComposeSchedule extends OtherKeys {
  readonly cron: string;
  readonly timezone?: string;
  readonly concurrency?: 'forbid' | 'queue';
  readonly missed_fires?: 'one' | 'skip';
}

export interface ComposeService extends OtherKeys {
  /** Only one of the top-level `jobs` has them. */
  readonly triggers?: OtherKeys & {
    readonly manual?: boolean;
    readonly schedule?: readonly ComposeSchedule[];
  };
  readonly image?: string;
  readonly build?: ComposeBuild;
  readonly platform?: string;
  readonly pull_policy?: string;
  readonly command?: readonly string[] | null;
  readonly entrypoint?: readonly string[] | null;
  /** With the variables of `env_file`. A variable that is named but not set is null. */
  readonly environment?: Names<string | null>;
  readonly working_dir?: string;
  readonly user?: string;
  readonly group_add?: readonly string[];
  readonly hostname?: string;
  readonly domainname?: string;
  readonly container_name?: string;
  readonly ports?: readonly ComposePort[];
  readonly expose?: readonly string[];
  readonly networks?: Names<(OtherKeys & { readonly aliases?: readonly string[] }) | null>;
  readonly network_mode?: string;
  readonly links?: readonly string[];
  /** `HOST=ADDRESS` */
  readonly extra_hosts?: readonly string[];
  readonly dns?: readonly string[];
  readonly dns_search?: readonly string[];
  readonly dns_opt?: readonly string[];
  readonly volumes?: readonly ComposeMount[];
  readonly devices?: readonly ComposeDevice[];
  readonly gpus?: readonly DeviceRequest[];
  readonly tmpfs?: readonly string[];
  readonly configs?: readonly ComposeFileMount[];
  readonly secrets?: readonly ComposeFileMount[];
  readonly healthcheck?: ComposeHealthcheck;
  readonly depends_on?: Names<ComposeDependency>;
  readonly restart?: string;
  readonly scale?: number;
  readonly deploy?: ComposeDeploy;
  readonly cpus?: number;
  readonly mem_limit?: Bytes;
  readonly mem_reservation?: Bytes;
  readonly shm_size?: Bytes;
  readonly stop_grace_period?: Duration;
  readonly stop_signal?: string;
  readonly ulimits?: Names<number | { readonly soft?: number; readonly hard?: number }>;
  /** Octal digits. */
  readonly umask?: string;
  readonly post_start?: readonly ComposeHook[];
  readonly pre_stop?: readonly ComposeHook[];
  readonly labels?: Names<string>;
  readonly annotations?: Names<string>;
  readonly sysctls?: Names<string>;
  readonly cap_add?: readonly string[];
  readonly cap_drop?: readonly string[];
  readonly security_opt?: readonly string[];
  readonly privileged?: boolean;
  readonly read_only?: boolean;
  readonly init?: boolean;
  readonly tty?: boolean;
  readonly stdin_open?: boolean;
  readonly pid?: string;
  readonly ipc?: string;
}

/** A top-level volume or network. */
export interface ComposeNamed extends OtherKeys {
  readonly name: string;
  readonly external?: boolean;
  readonly driver?: string;
  readonly driver_opts?: Names<string>;
  readonly internal?: boolean;
}

/** A top-level config or secret. */
export interface ComposeFile extends ComposeNamed {
  /** An absolute path. */
  readonly file?: string;
  readonly environment?: string;
  readonly content?: string;
}

/** Values are literal: `$$` has become `$`. Extensions (`x-…`) are kept where the file has them. */
export interface ComposeModel extends OtherKeys {
  readonly name: string;
  /** The services and the jobs of the active profiles. */
  readonly services: Names<ComposeService>;
  readonly networks?: Names<ComposeNamed>;
  readonly volumes?: Names<ComposeNamed>;
  readonly configs?: Names<ComposeFile>;
  readonly secrets?: Names<ComposeFile>;
}

export interface ComposeProject {
  readonly model: ComposeModel;
  /** Also has the services that the command line leaves out, and those of `leftOut`. */
  readonly enabled: ComposeModel;
  /** Why each service that needs a Docker engine is not in `model`. */
  readonly leftOut?: Names<string>;
  /** The project directory, an absolute path. */
  readonly directory: string;
  /** Services that the files define and that the profiles or the command line leave out. */
  readonly inactiveServices: readonly string[];
  /** The names of all top-level volumes by their keys, including those that no active service uses. */
  readonly declaredVolumes: Names<string>;
  /** The variables of the shell and of `.env`. */
  readonly environment: Names<string>;
  /** The project's own env files, by their names `.env` and `.env.ENVIRONMENT`. */
  readonly envFiles?: {
    /** What the local files define and the project uses. */
    readonly local: Names<Names<string>>;
    readonly paths: Names<string>;
    /** The values of the cluster with which it was read. */
    readonly stored: Names<Names<string>>;
  };
  /** Where a value was written, as `compose.yaml:12`. For a default value, where its closest parent was. */
  readonly locate: (path: KeyPath) => string;
  /** The values of the variables that were substituted on the lines of this value. Any of them may be a secret. */
  readonly variablesAt: (path: KeyPath) => readonly string[];
  /** Each begins with its file and line, and ends with its code. */
  readonly warnings: readonly string[];
}
