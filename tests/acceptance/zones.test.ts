// docs/tutorials/zones.md: three zones, of which the home zone of a namespace is switched off and comes back.

import { useSite } from './site-fixture.ts';
import { followTutorial } from './tutorial-run.ts';

describe('the tutorial of three zones', function () {
  const site = useSite(this, ['paris', 'london', 'office']);

  it('works as written', async () => {
    const { powerOff, boot } = site().machine('paris');
    await followTutorial('zones', site(), {
      'switch paris off': powerOff,
      'switch paris on': boot,
    });
  });
});
