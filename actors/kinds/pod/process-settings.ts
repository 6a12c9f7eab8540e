// Annotations for the settings of a container's process that Kubernetes lacks, or that most engines ignore. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

/** Such as `SIGQUIT`. */
export const STOP_SIGNAL = 'skein.dev/stop-signal';
/** `NAME=SOFT:HARD`, separated by commas. -1 means no limit. */
export const ULIMITS = 'skein.dev/ulimits';
/** Octal digits. */
export const UMASK = 'skein.dev/umask';

/** Without the limits of scheduling priorities, with which a pod could starve its machine. */
export const ULIMIT_NAMES: readonly string[] =
  'as core cpu data fsize locks memlock msgqueue nofile nproc rss sigpending stack'.split(' ');

export interface Ulimit {
  readonly name: string;
  readonly soft: number;
  readonly hard: number;
}

export interface ProcessSettings {
  /** Such as `SIGUSR1`. Default: the image's stop signal, or else SIGTERM. */
  readonly stopSignal?: string;
  readonly ulimits?: readonly Ulimit[];
  readonly umask?: number;
}

/** Invalid values are left out. */
export function processSettingsOf({ metadata }: Readonly<Pod>): ProcessSettings {
  const {
    [STOP_SIGNAL]: stopSignal = '',
    [ULIMITS]: limits = '',
    [UMASK]: mask = '',
  } = metadata?.annotations ?? {};
  const ulimits = limits.split(',').flatMap((entry) => {
    const [, name = '', soft, hard] = /^(\w+)=(-1|\d{1,15}):(-1|\d{1,15})$/.exec(entry) ?? [];
    return ULIMIT_NAMES.includes(name) ? { name, soft: Number(soft), hard: Number(hard) } : [];
  });
  return {
    ...(/^SIG[A-Z\d+-]+$/.test(stopSignal) && { stopSignal }),
    ...(ulimits.length > 0 && { ulimits }),
    ...(/^0?[0-7]{1,3}$/.test(mask) && { umask: Number.parseInt(mask, 8) }),
  };
}
