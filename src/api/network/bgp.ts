/** The Secret with the BGP passwords, in muster-system. Its name is fixed, as members may read Secrets only by known names. */
export const bgpPasswordsSecret = 'bgp-passwords';
