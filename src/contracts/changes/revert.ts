/** The ids of the actions that undo a recorded change. */
export const revertActionIds = { revert: 'change.revert', recreate: 'change.recreate' } as const;

/**
 * Whether an action undoes a recorded change. Its parameters can write any field, so only an analyzer may supply them.
 * The change may have been deliberate, so its plan always needs approval.
 */
export const isRevertAction = (id: string): boolean => id === revertActionIds.revert || id === revertActionIds.recreate;
