// The links to all pages. On a phone, those after the first four are behind the button More.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { listOf, type Route } from '../route.ts';

const TITLES = {
  now: 'Now',
  applications: 'Applications',
  workloads: 'Workloads',
  logs: 'Logs',
  map: 'Map',
  machines: 'Machines',
  services: 'Services',
  storage: 'Storage',
  jobs: 'Jobs',
  alerts: 'Alerts',
} as const;
const KEYS = '1a23456789';
const ALWAYS_SHOWN = 4;

function sectionOf(route: Route): string | undefined {
  if (route.page === 'about') return listOf(route.subject.kind);
  if (route.page === 'application') return 'applications';
  return route.page === 'workload' ? 'workloads' : route.page;
}

export function Navigation({ route, hasMachines }: { route: Route; hasMachines: boolean }): VNode {
  const [openAt, setOpenAt] = useState<Route | undefined>(undefined);
  const isOpen = openAt === route;
  const links = Object.entries(TITLES).map(([page, title], at) =>
    page === 'machines' && !hasMachines ? null : (
      <a
        key={page}
        href={page === 'now' ? '#/' : `#/${page}`}
        aria-keyshortcuts={KEYS[at]}
        onClick={() => setOpenAt(undefined)}
        {...(page === sectionOf(route) && { 'aria-current': 'page' })}
      >
        {title}
      </a>
    ),
  );
  return (
    <nav aria-label="Pages">
      {links.slice(0, ALWAYS_SHOWN)}
      <button
        type="button"
        aria-expanded={isOpen}
        onClick={() => setOpenAt(isOpen ? undefined : route)}
      >
        More
      </button>
      <div class="more-pages">{links.slice(ALWAYS_SHOWN)}</div>
    </nav>
  );
}
