// The rolling upgrade from the newest release that has an older format level.

import { describeUpgradesFrom } from './rolling-upgrade.ts';

describeUpgradesFrom('0.4.0');
