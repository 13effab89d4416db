import type { PendingPlace } from '../../contracts/api/settings.ts';

/** Explains the `pending` field of the kill switch. */
export const pendingSwitchNotes: Readonly<Record<PendingPlace, string>> = {
  reserve:
    'It is not stored yet, because the database cannot be written. It survives a restart, and is stored before any work resumes.',
  memory:
    'It is not stored yet, because the disk cannot be written. It is stored before any work resumes, but a restart before then turns it off.',
};
