// The first tutorial in each network layout of rented machines, and the zones tutorial in a mix of layouts.

import { followFirstTutorial, MACHINES } from './first-tutorial.ts';
import { checkLayout } from './layout-checks.ts';
import type { Layout } from './network-layouts.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import { followZonesTutorial } from './zones-tutorial.ts';

const LAYOUTS: readonly Layout[] = [
  'two-interfaces',
  'nat',
  'ipv6-only',
  'off-link-gateway',
  'source-filter',
];

for (const layout of LAYOUTS) {
  describe(`the layout ${layout}`, function () {
    const site = useSite(this, MACHINES, { isBare: true, hasSsh: true, layout });

    it('passes and drops packets as such a network does', () => checkLayout(site(), layout));

    it('runs the first tutorial', () => followFirstTutorial(site()));
  });
}

describe('a mix of IPv4 layouts', function () {
  const site = useSite(this, ZONES, {
    layout: { paris: 'nat', london: 'off-link-gateway', office: 'source-filter' },
  });

  it('runs the zones tutorial', () => followZonesTutorial(site(), []));
});

describe('a mix of IP families', function () {
  const site = useSite(this, ZONES, {
    layout: { paris: 'dual-stack', london: 'ipv6-only', office: 'dual-stack' },
  });

  it('runs the zones tutorial', () => followZonesTutorial(site(), []));
});
