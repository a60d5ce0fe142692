# Each member's rating counts once, also if it was given during a partition.

alice > /createAlbum contest
alice > /addImage kitten-on-lawn.webp
alice > /addUser bob
alice > /addUser carol
bob > /enterAlbum contest
carol > /enterAlbum contest

alice > /rateImage kitten-on-lawn.webp 5
carol > /rateImage kitten-on-lawn.webp 1

# Carol changes her mind while she is cut off. Her new rating replaces the one that the others have.
demo > /split carol
bob > /rateImage kitten-on-lawn.webp 4
average 3.33 of 3 ratings
carol > /rateImage kitten-on-lawn.webp 3
average 4.00 of 2 ratings
carol > /say the light was better than this
demo > /heal
alice sees: carol rated kitten-on-lawn.webp 3 stars

bob > /getImages
4.00 (3)
bob > /chat
the light was better than this
