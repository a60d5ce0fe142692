# A crash loses nothing that was acknowledged, even if nobody else has it yet.

alice > /createAlbum hike
alice > /addUser bob
alice > /addUser carol
bob > /enterAlbum hike
carol > /enterAlbum hike

# Bob is cut off, so his photo is only on his own disk when he is killed, as by `kill -9`.
demo > /split bob
bob > /addImage summit.jpg
demo > /kill bob
demo > /heal

# The others go on without him.
alice > /addImage camp.jpg
carol > /why camp.jpg
camp.jpg is in hike
carol > /why summit.jpg
never had an image

# He needs no password to start again, and each side gets what it lacks.
demo > /restart bob
alice sees: bob added summit.jpg
carol > /why summit.jpg
summit.jpg is in hike
bob > /why camp.jpg
camp.jpg is in hike
