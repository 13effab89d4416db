import type { Application } from '../scenario.ts';
import { arena } from './arena.ts';
import { bookstore } from './books.ts';
import { clinic } from './clinic.ts';
import { huddle } from './huddle.ts';
import { ledger } from './ledger.ts';
import { parcels } from './parcels.ts';
import { platform } from './platform.ts';
import { railway } from './railway/application.ts';
import { reels } from './reels.ts';
import { weather } from './weather.ts';

/** All sample applications, keyed by name. */
export const applications: Readonly<Record<string, Application>> = Object.fromEntries(
  [huddle, bookstore, parcels, ledger, weather, platform, arena, clinic, reels, railway].map((application) => [
    application.name,
    application,
  ]),
);
