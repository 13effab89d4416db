import { signInIntervalDays } from '../../contracts/auth/user.ts';

/** Tells that to the user who creates a service token. */
export const signInNote = `It works only while you sign in at least every ${signInIntervalDays} days.`;
