# Gossip may be lost. The next message gives that away, and anti-entropy fetches what is missing.

alice > /createAlbum trip
alice > /addImage lake.jpg
alice > /addUser bob
bob > /enterAlbum trip

# Alice's caption is lost on its way, and Bob cannot know of it.
demo > /lose 100%
alice > /caption lake.jpg Dawn
bob sees: edits gossip alice:4 ... lost
bob > /getImages
! Dawn
alice > /diff bob
+ alice:4 ... Dawn

# Her next change arrives. It builds on the lost one, so it has to wait, and Bob compares his album with hers.
demo > /lose 0%
alice > /rateImage lake.jpg 5
bob sees: edits gossip alice:5 ... waiting for its past, after a gap
bob sees: pull answer alice:4 ... new
bob > /getImages
Dawn
alice > /diff bob
no difference
