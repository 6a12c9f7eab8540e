// A finding: one problem with its evidence, its consequences and its remedies. Symptoms of objects and the doctor's
// checks both become findings, and `skein why`, `skein doctor`, alerts and the dashboard show them.
//
// The dashboard's page imports these types, so this file imports nothing.

/** An object that a finding names. */
export interface Subject {
  readonly kind: string;
  /** Empty for an object without a namespace. */
  readonly namespace: string;
  readonly name: string;
}

/**
 * What users lose, worst first.
 *
 * - `outage`: something that should serve does not
 * - `degraded`: something serves with fewer replicas, or a Job fails
 * - `risk`: everything works, but may stop soon
 * - `note`: no action is needed
 */
export const IMPACTS = ['outage', 'degraded', 'risk', 'note'] as const;
export type Impact = (typeof IMPACTS)[number];

/** Text that was observed, such as the last lines of a log. Show it verbatim. */
export interface Evidence {
  readonly label: string;
  readonly lines: readonly string[];
}

/** An object that suffers from the cause. */
export interface Consequence extends Subject {
  readonly text: string;
}

/** An API request that applies a remedy, with the permissions of the user who sends it. */
export interface RemedyRequest {
  /** The text of a button. */
  readonly label: string;
  readonly method: 'POST' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly contentType?: string;
  readonly body?: unknown;
}

export interface Remedy {
  readonly text: string;
  /** A shell command that works as it is written. */
  readonly command?: string;
  /** Has the same effect as the command. */
  readonly request?: RemedyRequest;
  /** The command opens this object in an editor, because only the user knows the right value. */
  readonly edit?: Subject;
}

/** Its subject is the object that is at fault. The kind is `Doctor` for a finding about no single object. */
export interface Finding extends Subject {
  /** The rule that detected the fault, such as `crashing`. Silences name rules. */
  readonly rule: string;
  readonly impact: Impact;
  /** The severity of its alert. Default: warning. */
  readonly severity?: 'warning' | 'critical';
  /** Names the subject and its fault, in one line. */
  readonly title: string;
  /** The cause, as far as it is known. */
  readonly why?: string | undefined;
  /** What differs from the time before the fault, the most telling first. These are facts, and not proven causes. */
  readonly observations?: readonly string[];
  readonly evidence?: readonly Evidence[];
  readonly affects?: readonly Consequence[];
  /** The most likely remedy is first. */
  readonly remedies: readonly Remedy[];
  readonly machines?: readonly string[] | undefined;
  /** When the fault began; undefined if unknown. */
  readonly sinceMs?: number | undefined;
}

/** The result of one of the doctor's checks, in the form that `skein doctor -o json` prints. */
export interface CheckResult {
  /** The name of the check. */
  readonly check: string;
  /** A fault needs action; a note is only information. */
  readonly severity: 'fault' | 'note';
  /** The names of the peers concerned. */
  readonly peers: readonly string[];
  /** Identifies the subject if `peers` is not enough. It stays the same for as long as the same problem lasts. */
  readonly about?: string | undefined;
  readonly sentence: string;
  readonly remedy?: string;
}

/** A finding as the API serves it. */
export interface FindingStatus extends Required<
  Pick<Finding, 'rule' | 'impact' | 'title' | 'evidence' | 'affects' | 'remedies'>
> {
  readonly subject: Subject;
  readonly cause?: string;
  readonly observations?: readonly string[];
  /** When the fault began, in RFC 3339. */
  readonly since?: string;
  /** Whether an alert fires for this finding. */
  readonly isAlerting?: boolean;
  /** Who silenced the alert, and why. */
  readonly silencedBy?: string;
}

/** An object of kind Finding in skein.dev/v1. Its name stays the same while the fault lasts. */
export interface FindingObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly status: FindingStatus;
}

/** The rule of the note that lists what a diagnosis could not examine. */
export const NOT_EXAMINED = 'not-examined';

/** What every output with room for one line says beside the title. */
export const explanationOf = (
  cause: string | undefined,
  observations: readonly string[] = [],
): string =>
  [cause ?? [], observations.slice(0, cause ? 1 : 2)]
    .flat()
    .filter(Boolean)
    .map((text) => text.replace(/\.$/, ''))
    .join('. ');

const ROUTES = /^(Ingress|Gateway|\w+Route|URL)$/;

const isPublic = ({ subject, affects }: FindingStatus): boolean =>
  [subject, ...affects].some(({ kind }) => ROUTES.test(kind));

/** Without a quorum no remedy can be applied, and the other findings may be outdated. */
const blocksRemedies = ({ rule }: FindingStatus): boolean => rule === 'quorum';

/** Orders findings by what users lose: by impact, then those that reach visitors, then the newest. */
export const compareFindings = (a: FindingStatus, b: FindingStatus): number =>
  IMPACTS.indexOf(a.impact) - IMPACTS.indexOf(b.impact) ||
  Number(blocksRemedies(b)) - Number(blocksRemedies(a)) ||
  Number(isPublic(b)) - Number(isPublic(a)) ||
  (b.since ?? '').localeCompare(a.since ?? '');

/** Orders the findings of several zones. Of those with the same name and rule, the worst stays. */
export function mergeFindings<F extends FindingObject>(items: readonly F[]): readonly F[] {
  // A zone that does not share the namespace of a URL knows no route for it.
  const isRouted = items.some(({ status }) => status.rule !== 'no-route');
  const merged = new Map<string, F>();
  for (const item of items.toSorted((a, b) => compareFindings(a.status, b.status))) {
    const { subject, rule, title } = item.status;
    // Machines and the doctor's checks belong to one zone each.
    const key = `${item.metadata.name} ${rule} ${subject.namespace === '' ? title : ''}`;
    if (!merged.has(key) && !(isRouted && rule === 'no-route')) merged.set(key, item);
  }
  return [...merged.values()];
}

/** The words by which a log line calls itself an error. */
export const ERROR_LINE: RegExp =
  /\b(?:error|err|fatal|crit|critical|emerg|panic|exception|failed|cannot|can't|could not|unable to|refused|denied|timed out)\b|\w(?:Error|Exception)\b/i;
