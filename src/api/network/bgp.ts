/** In the system's namespace. Members may read no Secret whose name is not known beforehand. */
export const bgpPasswordsSecret = 'bgp-passwords';
