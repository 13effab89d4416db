import type { Scenario } from '../scenario.ts';
import { arenaScenarios } from './arena/general.ts';
import { arenaRollouts } from './arena/rollouts.ts';
import { booksDependencies } from './books/dependencies.ts';
import { booksScenarios } from './books/general.ts';
import { booksImages } from './books/images.ts';
import { booksRuntime } from './books/runtime.ts';
import { booksStartup } from './books/startup.ts';
import { booksUserFacing } from './books/user-facing.ts';
import { clinicScenarios } from './clinic/general.ts';
import { clinicInfrastructure } from './clinic/infrastructure.ts';
import { huddleCapacity } from './huddle/capacity.ts';
import { huddleDatabases } from './huddle/databases.ts';
import { huddleDependencies } from './huddle/dependencies.ts';
import { huddleHealthy } from './huddle/healthy.ts';
import { huddleMetrics } from './huddle/metrics.ts';
import { ledgerDeletedObjects } from './ledger/deleted-objects.ts';
import { ledgerScenarios } from './ledger/general.ts';
import { ledgerStorage } from './ledger/storage.ts';
import { parcelsDependencies } from './parcels/dependencies.ts';
import { parcelsNodes, parcelsScenarios } from './parcels/general.ts';
import { platformScenarios } from './platform/general.ts';
import { platformIngress } from './platform/ingress.ts';
import { platformNodeFailures } from './platform/node-failures.ts';
import { platformOperations } from './platform/operations.ts';
import { railwayDatabases } from './railway/databases.ts';
import { railwayDependencies } from './railway/dependencies.ts';
import { railwayHealthy } from './railway/healthy.ts';
import { railwayInfrastructure } from './railway/infrastructure.ts';
import { railwayMetrics } from './railway/metrics.ts';
import { railwayNetwork } from './railway/network.ts';
import { railwayRollouts } from './railway/rollouts.ts';
import { reelsScenarios } from './reels/general.ts';
import { reelsUserFacing } from './reels/user-facing.ts';
import { weatherCapacity } from './weather/capacity.ts';
import { weatherScenarios } from './weather/general.ts';
import { weatherScheduling } from './weather/scheduling.ts';

/** All scenarios for the railway application. */
const railwayScenarios: readonly Scenario[] = [
  ...railwayDependencies,
  ...railwayDatabases,
  ...railwayMetrics,
  ...railwayNetwork,
  ...railwayRollouts,
  ...railwayInfrastructure,
  ...railwayHealthy,
];

const byApplication: Readonly<Record<string, readonly Scenario[]>> = {
  books: [
    ...booksScenarios,
    ...booksDependencies,
    ...booksImages,
    ...booksStartup,
    ...booksRuntime,
    ...booksUserFacing,
  ],
  huddle: [...huddleDatabases, ...huddleDependencies, ...huddleMetrics, ...huddleCapacity, ...huddleHealthy],
  parcels: [...parcelsScenarios, ...parcelsDependencies, ...parcelsNodes],
  ledger: [...ledgerScenarios, ...ledgerStorage, ...ledgerDeletedObjects],
  weather: [...weatherScenarios, ...weatherScheduling, ...weatherCapacity],
  platform: [...platformScenarios, ...platformIngress, ...platformNodeFailures, ...platformOperations],
  railway: railwayScenarios,
  arena: [...arenaScenarios, ...arenaRollouts],
  clinic: [...clinicScenarios, ...clinicInfrastructure],
  reels: [...reelsScenarios, ...reelsUserFacing],
};
/** Returns an application's scenarios, or an empty list for an unknown application. */
export const listScenarios = (application: string): readonly Scenario[] => byApplication[application] ?? [];
