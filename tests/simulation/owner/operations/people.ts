// The laptops of users who are no administrators, and the commands that a message tells an administrator to run.

import { openLaptop, type Laptop } from '../laptop.ts';
import type { Site } from './site.ts';

/** `roles` are written as in the groups of invited users: `view`, or `edit:shop`. */
export function laptopOf({ world, home }: Site, name: string, ...roles: readonly string[]): Laptop {
  const groups = ['system:authenticated', ...roles.map((role) => `system:skein:${role}`)];
  return openLaptop(world, home, { authenticate: () => ({ certificateUser: { name, groups } }) });
}

/** The `skein label` and `skein annotate` commands in a text, without `skein`. */
export const remediesIn = (text: string): readonly string[] =>
  [...text.matchAll(/skein ((?:label|annotate) namespace [^;\n]+)/g)].map(([, line]) => line!);
