import type { Entry, SectionName } from '../../../contracts/configuration/document.ts';
import type { Section } from '../section.ts';
import { projects, users } from './access.ts';
import { silences, webhooks } from './alerts.ts';
import { channels, connections, credentials } from './connections.ts';
import { notes } from './notes.ts';
import { runbooks, serviceManifests } from './services.ts';
import { settings } from './settings.ts';
import { evidenceSources, repositories } from './sources.ts';

const sections: { [Name in SectionName]: Section<Entry<Name>> } = {
  credentials,
  connections,
  projects,
  users,
  webhooks,
  channels,
  evidenceSources,
  repositories,
  settings,
  runbooks,
  serviceManifests,
  silences,
  notes,
};

/** Returns a section, for code that treats all of them alike. It must be given only its own entries. */
export const getSection = (name: SectionName) => sections[name] as unknown as Section<object>;
