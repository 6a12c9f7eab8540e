// The rolling upgrades from the older releases.

import { describeUpgradesFrom } from './rolling-upgrade.ts';

describeUpgradesFrom('0.1.0', '0.2.0');
