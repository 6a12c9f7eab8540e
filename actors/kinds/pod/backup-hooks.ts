// The backup hooks of a pod: commands that run before and after its volumes are read. Velero defines the annotations. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import {
  failed,
  ok,
  SkeinError,
  type Result,
  GO_DURATION,
  parseDurationMs,
} from '../../../runtime/index.ts';

export type HookPhase = 'pre' | 'post';
const DEFAULT_TIMEOUT_MS = 30_000;

export interface BackupHook {
  readonly container: string;
  readonly command: readonly string[];
  readonly timeoutMs: number;
  /** Whether the volume is read although the command has failed. */
  readonly mayFail: boolean;
}

export const hookAnnotation = (
  phase: HookPhase,
  field: 'command' | 'container' | 'timeout' | 'on-error',
): string => `${phase}.hook.backup.velero.io/${field}`;

/** A JSON list of strings, or the name of a program. */
function parseCommand(text: string): readonly string[] | undefined {
  if (!text.trimStart().startsWith('[')) return [text];
  try {
    const words = JSON.parse(text) as readonly unknown[];
    return words.length > 0 && words.every((word): word is string => typeof word === 'string')
      ? words
      : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined if the pod has no such hook. */
export function backupHookOf(
  { metadata, spec }: Readonly<Pod>,
  phase: HookPhase,
): Result<BackupHook | undefined> {
  const read = (field: Parameters<typeof hookAnnotation>[1]): string =>
    metadata?.annotations?.[hookAnnotation(phase, field)] ?? '';
  if (read('command') === '') return ok(undefined);
  const command = parseCommand(read('command'));
  const timeoutMs = parseDurationMs(read('timeout') || '0', GO_DURATION);
  const invalid = (field: 'command' | 'timeout', example: string): Result<never> =>
    failed(
      new SkeinError(
        'invalid',
        `${hookAnnotation(phase, field)} is ${JSON.stringify(read(field))}: write it as ${example}`,
      ),
    );
  if (command === undefined) return invalid('command', '["sh", "-c", "SCRIPT"]');
  if (timeoutMs === undefined || timeoutMs < 0) return invalid('timeout', '90s or 10m');
  return ok({
    container: read('container') || (spec?.containers[0]?.name ?? ''),
    command,
    timeoutMs: timeoutMs || DEFAULT_TIMEOUT_MS,
    mayFail: read('on-error').toLowerCase() === 'continue',
  });
}
