// Decides from the way the last runs ended whether a peer starts in safe mode. Pure.

/** After this many crashes in a row, the next start is in safe mode. */
const CRASHES_LIMIT = 3;
/** Safe mode first lasts this long, and twice as long after each normal start that crashes again. */
const RETRY_MS = 60_000;
const RETRY_LIMIT_MS = 900_000;
/**
 * Safe mode runs these actors too, and they are busy so often that an external kill is likely to happen while one of
 * them handles a message.
 */
const ESSENTIAL = /^(mesh|zone-log)(\/\S+)?$/;

/** Stored while a peer runs, and removed when it stops cleanly. */
export interface RunRecord {
  /** `ready`: the API is up; `stable`: a minute later. `retry`: safe mode is over, and a normal start follows. */
  readonly phase: 'starting' | 'ready' | 'stable' | 'safe' | 'retry';
  /** The crashes in a row before this run. */
  readonly crashes: number;
  /** What the last crashed run was processing, or why it ended. */
  readonly cause?: string;
}

/** What a run that did not stop cleanly has left behind. */
export interface CrashEvidence {
  /**
   * The actor that was handling a message, and the detail that it recorded, as `ACTOR: OBJECT`. Empty between messages.
   */
  readonly processing: string;
  /** A failure that the peer or V8 recorded. */
  readonly error: string | undefined;
}

export interface SafeMode {
  readonly cause: string;
  readonly crashes: number;
  /** When a normal start is tried again. */
  readonly retryAfterMs: number;
}

/**
 * An external kill is not a crash, but a killed peer cannot record the difference. So a run counts as crashed if it
 * left an error, never became ready, or died while an actor handled a message. Runs of the last kind count together
 * only if they have the same cause.
 */
export function nextRun(last: RunRecord | undefined, evidence: CrashEvidence): RunRecord {
  const fresh = { phase: 'starting', crashes: 0 } as const;
  if (last === undefined || last.phase === 'stable') return fresh;
  if (last.phase === 'safe') return last;
  if (last.phase === 'retry') return { ...last, phase: 'starting' };
  const { error } = evidence;
  const processing =
    error === undefined && ESSENTIAL.test(evidence.processing) ? '' : evidence.processing;
  const isCertain = error !== undefined || last.phase === 'starting';
  if (!isCertain && processing === '') return fresh;
  const known = [processing && `while processing ${processing}`, error && `with: ${error}`];
  const cause = known.filter(Boolean).join(', ') || 'before its API was up';
  const crashes = isCertain || cause === last.cause ? last.crashes + 1 : 1;
  return { phase: crashes >= CRASHES_LIMIT ? 'safe' : 'starting', crashes, cause };
}

export function safeModeOf({ phase, crashes, cause = '' }: RunRecord): SafeMode | undefined {
  if (phase !== 'safe') return undefined;
  const retryAfterMs = Math.min(RETRY_LIMIT_MS, RETRY_MS * 2 ** (crashes - CRASHES_LIMIT));
  return { cause, crashes, retryAfterMs };
}

/** Completes "the peer is in safe mode: ". */
export const safeModeReason = ({ crashes, cause }: SafeMode): string =>
  `it crashed ${crashes} times in a row after starting, last ${cause}`;
