// The safety rules of `jobs: anywhere`, each with the edit that leaves it out and the seeded test that must then fail.

export interface SafetyRule {
  readonly file: string;
  readonly edit: readonly [from: string, to: string];
  /** A part of the name of a test in spread/jobs-anywhere.test.ts, and what its failure says. */
  readonly test: string;
  readonly finds: RegExp;
}

const RAN_TWICE = /at once|and again in/;

export const SAFETY_RULES: Readonly<Record<string, SafetyRule>> = {
  'only the assigned zone runs a Job': {
    file: 'assigned-work.js',
    edit: ['if (!mayRun(records, job, assigned))', 'if (!assigned && !mayRun(records, job))'],
    test: 'in a storm',
    finds: RAN_TWICE,
  },
  'a Job with a pod on a node never moves': {
    file: 'job-assignments.js',
    edit: ["(spec?.nodeName ?? '') !== ''", 'false'],
    test: 'in a storm',
    finds: RAN_TWICE,
  },
  'a start is recorded': {
    file: 'assignment-controller.js',
    edit: ["held.state !== 'started' &&", ''],
    test: 'when resumed',
    finds: RAN_TWICE,
  },
  'a zone remembers a Job whose mirror was deleted': {
    file: 'assignment-controller.js',
    edit: ['if (isNeeded)', 'if (false)'],
    test: 'fail instead',
    finds: RAN_TWICE,
  },
  'a zone that loses the namespace remembers what it passed on': {
    file: 'stale-records.js',
    edit: ['!isPassedOn(key, zone)', 'true'],
    test: 'is removed from',
    finds: RAN_TWICE,
  },
  'only the home zone expires a Job': {
    file: 'assigned-work.js',
    edit: ['return isHome ||', 'return true ||'],
    test: 'expire only',
    finds: /the result is gone/,
  },
  'a run needs a majority': {
    file: 'schedule-votes.js',
    edit: ['isQuorum(charter, agreeing)', 'true'],
    test: 'next home zone',
    finds: RAN_TWICE,
  },
  'a zone votes for a time only once': {
    file: 'schedule-votes.js',
    edit: ['dueMs > earlierMs', 'true'],
    test: 'not fire again',
    finds: RAN_TWICE,
  },
  'only its own zone releases a CronJob': {
    file: 'following-cron-jobs.js',
    edit: ['!runsElsewhere(records, key)', 'true'],
    test: 'leave a CronJob',
    finds: RAN_TWICE,
  },
  'a new home zone adopts the runs first': {
    file: 'following-cron-jobs.js',
    edit: ['ownership.length > 0', 'false'],
    test: 'count the runs',
    finds: /Forbid was ignored/,
  },
};
