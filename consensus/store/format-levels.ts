// The format levels of a zone: which formats and rules all its peers support.
//
//   a peer's program   supports up to level 6      and advertises that at each start
//   the zone           level 5, a key in the log   rises to 6 with `skein upgrade finish`
//
// No peer stores or sends a format above the zone's level, so until it rises every peer can go back to its previous
// program. Entries and snapshots name the level, and a program that does not support it stops with an error.
//
// To store something in a new way, add a feature to the newest level, if that is not released yet, and write the new
// format where `hasLevelFeature(view, 'its-name')`. Convert stored data with a migration. docs/reference/formats.md
// lists what each level contains, and the commit that first wrote it.

import { SkeinError } from '../../runtime/index.ts';
import { unchangedKey } from './compares.ts';
import type { StoreView, Transaction } from './store.ts';

/** The level that introduces each feature. Those below the oldest level matter only when old log entries are replayed. */
const FEATURES = {
  'events-limit': { level: 3, text: "Events have a tenth of the state's limit." },
  'deletion-records': { level: 5, text: 'The zone records deletions in spread namespaces.' },
  'wide-restores': {
    level: 6,
    text: 'A restore may replace claims on several machines, and more than 16.',
  },
} as const;

/** The highest level that this program supports. */
export const NEWEST_LEVEL: number = 6;
/** The level of a zone whose log names none, and of a peer that advertises none. */
export const FIRST_LEVEL = 1;

/** The lowest level at which this program runs beside other peers. Data of a lower level is migrated before it is served. */
export const OLDEST_LEVEL = 5;

/** The refusal of a zone below the oldest level. */
export const oldLevelError = (): SkeinError =>
  new SkeinError(
    'unsupported',
    `this zone is below format level ${OLDEST_LEVEL}, as far as this peer knows. ` +
      'If the zone is running, first upgrade it with Skein 0.5.0, and run `skein upgrade finish`. ' +
      'If all its peers are stopped, or this peer was off during that finish, ' +
      'add --migrate to `skein install` or `skein up`',
    { reason: 'old-level' },
  );

export const levelKey = '/skein/zone/level';

type Records = Pick<StoreView, 'get'>;

/** The level of the zone, as far as this replica knows. It never falls. */
export function levelOf(view: Records): number {
  const kv = view.get(levelKey);
  return kv === undefined ? FIRST_LEVEL : Number(kv.value);
}

/** Whether every peer of the zone supports this feature, now and from now on. */
export const hasLevelFeature = (view: Records, feature: keyof typeof FEATURES): boolean =>
  levelOf(view) >= FEATURES[feature].level;

/** Describes the features that a zone at this level lacks. */
export const featuresAbove = (level: number): readonly string[] =>
  Object.values(FEATURES)
    .filter((feature) => feature.level > level)
    .map(({ text }) => text);

/** Raises the zone's level, unless it was changed meanwhile. */
export const raiseLevel = (view: Records, level: number): Transaction => ({
  compare: [unchangedKey(view, levelKey)],
  success: [{ type: 'put', key: levelKey, value: String(level) }],
});
