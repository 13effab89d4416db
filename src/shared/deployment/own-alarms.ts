/** Returns how the descriptions of a stack's own alarms begin. Their names alone do not tell them from a team's alarms. */
export const getOwnAlarmMarker = (stack: string): string => `Mendgate stack ${stack}: `;
