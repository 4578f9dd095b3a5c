export const backMs: number
export const setBack: string
