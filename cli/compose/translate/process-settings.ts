// Translates `stop_signal`, `ulimits` and `umask` into the annotations by which a machine applies them.

import { STOP_SIGNAL, ULIMIT_NAMES, ULIMITS, UMASK } from '../../../actors/index.ts';
import type { ServiceContext } from './context.ts';
import { compact } from './names.ts';

/** Linux's signals, in the order of their numbers. This computer may have other numbers. */
const SIGNALS =
  'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS'.split(
    ' ',
  );

function stopSignalOf({
  service: { stop_signal: given },
  error,
}: ServiceContext): string | undefined {
  if (given === undefined) return undefined;
  const name = SIGNALS[Number(given) - 1] ?? given.toUpperCase().replace(/^SIG/, '');
  if (SIGNALS.includes(name) || /^RTM(IN(\+(\d|1[0-5]))?|AX(-(\d|1[0-4]))?)$/.test(name))
    return `SIG${name}`;
  error(['stop_signal'], `is ${JSON.stringify(given)}, but must be a signal such as SIGQUIT`);
  return undefined;
}

function ulimitsOf({ service, error }: ServiceContext): readonly string[] {
  return Object.entries(service.ulimits ?? {}).map(([name, given]) => {
    const { soft = 0, hard = 0 } = typeof given === 'number' ? { soft: given, hard: given } : given;
    const [lower, upper] = [soft, hard].map((one) => (one < 0 || one >= 1e15 ? -1 : one));
    if (!ULIMIT_NAMES.includes(name))
      error(['ulimits', name], `is not supported: a service can set ${ULIMIT_NAMES.join(', ')}`);
    else if (upper !== -1 && (lower === -1 || soft > hard))
      error(
        ['ulimits', name],
        `has the soft limit ${soft}, which must not be above the hard limit ${hard}`,
      );
    return `${name}=${lower}:${upper}`;
  });
}

function umaskOf({ service: { umask }, error }: ServiceContext): string | undefined {
  const mask = umask?.replace(/^0+(?=.)/, '');
  if (mask !== undefined && mask.length > 3)
    error(['umask'], `is ${umask}, but must be at most 0777`);
  return mask;
}

export const processAnnotations = (context: ServiceContext): Record<string, string> =>
  compact<Record<string, string>>({
    [STOP_SIGNAL]: stopSignalOf(context),
    [ULIMITS]: ulimitsOf(context).toSorted().join() || undefined,
    [UMASK]: umaskOf(context),
  });
