# The central only introduces peers to each other. Members who have met go on without it.

alice > /createAlbum garden
alice > /addImage roses.jpg
alice > /addUser bob
bob > /enterAlbum garden
carol >

# The central is lost, and then each of them edits alone.
demo > /kill central
demo > /kill bob
alice > /addImage tulips.jpg
alice > /rateImage roses.jpg 5
demo > /kill alice
demo > /restart bob
bob > /addImage daisies.jpg
bob > /rateImage roses.jpg 2
average 2.00 of 1 rating
bob > /say written in a tunnel

# They find each other at the addresses that they remember.
demo > /restart alice
alice > /getImages
daisies.jpg
roses.jpg 3.50 (2)
tulips.jpg
alice > /chat
written in a tunnel

# The central is needed only to let somebody new in.
demo > /restart central
alice > /addUser carol
carol > /enterAlbum garden
3 photos
