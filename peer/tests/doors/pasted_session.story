# Copied from three terminals of 80 columns, without the recovery words. It has folded lines, news, ids and times.

calotype 0.3.0, home ~/alice
Type /register NAME, /join CODE, or /help
calotype > /register alice
Password of alice:
The same again:
registered alice
Next: /createAlbum NAME, or /join CODE with a code from a friend
calotype 0.3.0, home ~/bob
Type /register NAME, /join CODE, or /help
calotype > /register bob
Password of bob:
The same again:
registered bob
Next: /createAlbum NAME, or /join CODE with a code from a friend
calotype 0.3.0, home ~/carol
Type /register NAME, /join CODE, or /help
calotype > /register carol
Password of carol:
The same again:
registered carol
Next: /createAlbum NAME, or /join CODE with a code from a friend
alice > /createAlbum trip
created trip and entered it; you are its owner
Next: /invite makes a code that others /join with
alice@trip (0 peers) > /addImage samples
added 17 photos to trip, 1 other file skipped
  beacon-street-sunset.webp, blue-periwinkle.webp, canyon-wren.webp and 14 more
    (800 kB)
Next: /getImages
alice@trip (0 peers) > /addUser bob
bob is contributor of trip now
Next: bob enters it with /enterAlbum trip
alice@trip (0 peers) > /addUser carol
carol is contributor of trip now
Next: carol enters it with /enterAlbum trip
alice added you to trip: /enterAlbum trip
bob > /enterAlbum trip
entered trip of alice: 17 photos, 3 members, you are contributor
you may add and filter images, remove your own, rate and chat
Next: /getImages
bob@trip (1 peer) > /filter tea-gardens.webp sepia
made tea-gardens.sepia.jpg in trip: look:sepia of tea-gardens.webp (220 kB)
Next: /show tea-gardens.sepia.jpg
alice added you to trip: /enterAlbum trip
carol > /enterAlbum trip
entered trip of alice: 17 photos, 3 members, you are contributor
you may add and filter images, remove your own, rate and chat
Next: /getImages
carol@trip (2 peers) > /rateImage tea-gardens.webp 5
rated tea-gardens.webp 5 stars in trip; average 5.00 of 1 rating
carol@trip (2 peers) > hello all
carol@trip (2 peers) > /getImages
name                        stars     by
beacon-street-sunset.webp             alice
blue-periwinkle.webp                  alice
canyon-wren.webp                      alice
casa-mila.webp                        alice
dragonfly-on-lavender.webp            alice
extreme-desert-hike.webp              alice
high-trestle-trail.webp               alice
kitten-on-lawn.webp                   alice
lake-sherburne.webp                   alice
oakland-zoo-otters.webp               alice
orange-hallway.webp                   alice
perched-osprey.webp                   alice
roman-colosseum.webp                  alice
singaporean-cityscape.webp            alice
solaris-grapes.webp                   alice
tea-gardens.webp            5.00 (1)  alice  + 1 version
the-spices-of-life.webp               alice
carol rated tea-gardens.webp 5 stars
carol: hello all
bob@trip (2 peers) > /offline
offline: your changes stay here until you go online
bob added tea-gardens.sepia.jpg (look:sepia)
carol rated tea-gardens.webp 5 stars
carol: hello all
bob is offline
alice@trip (1 peer) > /removeImage casa-mila.webp
removed casa-mila.webp from trip
Next: /undo brings it back
alice@trip (1 peer) > /rateImage canyon-wren.webp 3
rated canyon-wren.webp 3 stars in trip; average 3.00 of 1 rating
alice@trip (1 peer) > /caption canyon-wren.webp A small bird on a rock in the morning sun, seen from rather far away
trip: captioned canyon-wren.webp "A small bird on a rock in the morning sun,
  seen from rather…"
Next: /undo takes it back
bob@trip (offline) > /addImage samples/casa-mila.webp
added casa-mila.webp again; it stays even if somebody has removed it meanwhile
Next: /why casa-mila.webp
bob@trip (offline) > /caption canyon-wren.webp Wren
trip: captioned canyon-wren.webp "Wren"
Next: /undo takes it back
bob@trip (offline) > /info dog.jpg
error: no image "dog.jpg" in trip
hint: /getImages lists what is here
bob@trip (offline) > /getOrSet casa-mila.webp
trip: OR-set, add wins, 2 elements of casa-mila.webp

elements
alice/f70b:5  image  casa-mila.webp  1020×680  61.8 kB
bob/7752:2    image  casa-mila.webp  1020×680  61.8 kB

replica  bob/7752  9 ops
digest   c2c5baadc2b076056fb786254bf791e36091cc6fac336ea37060987a8a2a5f2b
clock    alice/f70b:20  bob/7752:3  carol/12f2:2
bob@trip (offline) > /online
online again
trip: merged with alice and carol
  came  alice removed casa-mila.webp
  came  alice rated canyon-wren.webp 3 stars
  came  alice captioned canyon-wren.webp "A small bird on a rock in the morning
    sun, seen from rather…"
  went  bob added casa-mila.webp
  went  bob captioned canyon-wren.webp "Wren" (lost a conflict: meanwhile alice
    changed canyon-wren.webp too)
1 of your changes in trip lost a conflict; see /info --album=trip canyon-wren.webp
bob@trip (2 peers) > /why casa-mila.webp
casa-mila.webp is in trip: bob added it while alice removed what was there
   2027-01-04 11:56  alice added it, 61.8 kB (device f70b1fa3, dot alice/f70b:5)
  ~2027-01-04 11:57  bob added it, 61.8 kB (device 7752d0af, dot bob/7752:2)
  ~2027-01-04 11:57  alice removed what alice had added, not what bob added
    meanwhile (device f70b1fa3)
bob is offline
alice removed casa-mila.webp
alice rated canyon-wren.webp 3 stars
alice captioned canyon-wren.webp "A small bird on a rock in the morning sun,
  seen from rather…"
bob added casa-mila.webp
bob captioned canyon-wren.webp "Wren" (lost a conflict)
carol@trip (2 peers) > /log --graph
○  28ed577e  alice captioned canyon-wren.webp "A small bird on a rock in the
│    morning sun, seen from rather…"
│  dot alice/f70b:23  clock alice/f70b:23 bob/7752:1 carol/12f2:2
○  a2f552ca  alice rated canyon-wren.webp 3 stars
│  dot alice/f70b:22  clock alice/f70b:22 bob/7752:1 carol/12f2:2
│ ×  bd47e0ca  bob captioned canyon-wren.webp "Wren" (lost a conflict: meanwhile
│ │    alice changed canyon-wren.webp too)
│ │  dot bob/7752:3  clock alice/f70b:20 bob/7752:3 carol/12f2:2
○ │  1897f567  alice removed casa-mila.webp
│ │  dot alice/f70b:21  removes alice/f70b:5  clock alice/f70b:21 bob/7752:1
│ │    carol/12f2:2
│ ○  ca97a1fa  bob added casa-mila.webp
├─╯  dot bob/7752:2  clock alice/f70b:20 bob/7752:2 carol/12f2:2
○  57ad19fd  carol rated tea-gardens.webp 5 stars
│  dot carol/12f2:1  clock alice/f70b:20 bob/7752:1 carol/12f2:1
○  b10be898  bob made tea-gardens.sepia.jpg (look:sepia)
│  dot bob/7752:1  clock alice/f70b:20 bob/7752:1
○  d214649d  alice let carol in as contributor
│  dot alice/f70b:20  clock alice/f70b:20
○  533848d3  alice let bob in as contributor
│  dot alice/f70b:19  clock alice/f70b:19
○  8c3198d8  alice added 17 photos: beacon-street-sunset.webp,
│    blue-periwinkle.webp and 15 more
│  dots alice/f70b:2-18  clock alice/f70b:18
○  cc46a821  alice made the album trip
   dot alice/f70b:1  clock alice/f70b:1
bob added casa-mila.webp
bob captioned canyon-wren.webp "Wren" (lost a conflict)
alice@trip (2 peers) > /log --limit 1
28ed577e   2027-01-04 11:57  alice captioned canyon-wren.webp "A small bird on a
  rock in the morning sun, seen from rather…"
there is more; --offset 1 shows it
Next: /more
alice@trip (2 peers) > /members
alice  owner        online  16 photos  since 2027-01-04
bob    contributor  online   1 photo  added by alice 2027-01-04
carol  contributor  online   0 photos  added by alice 2027-01-04
carol is online
bob@trip (2 peers) > /info canyon-wren.webp
canyon-wren.webp  in trip
  caption   A small bird on a rock in the morning sun, seen from rather far away
            meanwhile bob wrote "Wren"
  taken     not known
  file      11.5 kB, 640×900, image/webp
  added     2027-01-04 11:56 by alice
  stars     3.00 (1): alice 3
  blake3    ae7bc792a9e9860a489395416323d39079233a67d6084fe20a94ed9a0e556f4d
use this: /caption canyon-wren.webp Wren
 or keep:
   /caption canyon-wren.webp 'A small bird on a rock in the morning sun, seen from rather far away'
alice@trip (2 peers) >
bob@trip (2 peers) >
carol@trip (2 peers) >
