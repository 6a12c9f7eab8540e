// The rolling upgrades from the releases that upgrade.test.ts leaves out.

import { describeUpgradesFrom } from './rolling-upgrade.ts';

describeUpgradesFrom('0.1.0', '0.2.0', '0.3.0', '0.5.0');
