// The rolling upgrade from the newest release.

import { describeUpgradesFrom } from './rolling-upgrade.ts';

describeUpgradesFrom('0.3.0');
