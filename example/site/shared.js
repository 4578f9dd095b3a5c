/**
 * Defines what the page offers and the server allows.
 */
export const choices = ['Tea', 'Coffee', 'Water']
export const nameLengthMax = 20
export const songLengthMax = 60
export const textLengthMax = 300
