// Where the photos of people are in the page.

/** Those with all of these people; without any, the list of people. @param {{id: string | null}} album @param {...string} names */
export const addressOfPeople = ({ id }, ...names) => `#/album/${id}/people${names.length ? `/${encodeURIComponent(names.join("\n"))}` : ""}`;
