// "I fixed it another way": a user's claim to have fixed an incident without any of its plans.

/** The longest note that says what a user did. */
export const maxFixNoteLength = 500;
